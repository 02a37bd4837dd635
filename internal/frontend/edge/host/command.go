package host

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// commandTimeout is the maximum run time of a host command.
const commandTimeout = 30 * time.Second

// SearchPath returns $PATH or, if that is empty, Supervisor's default search path.
func SearchPath() string { return cmp.Or(os.Getenv("PATH"), "/bin:/usr/bin:/usr/local/bin") }

// runCommand runs a program and logs its output. The program is killed when ctx is done or commandTimeout
// expires.
func runCommand(ctx context.Context, spawner child.Spawner, argv []string, log *slog.Logger) error {
	if spawner == nil {
		return fmt.Errorf("run %s: commands are not run here", argv[0])
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	file, err := spawner.Lookup(argv[0], strings.Split(SearchPath(), ":"))
	if err != nil {
		return fmt.Errorf("run %s: %w", argv[0], err)
	}
	out, err := child.Output(ctx, spawner, child.Command{Path: file, Args: argv, Env: os.Environ(), UID: -1, Umask: -1})
	for line := range strings.Lines(string(out)) {
		log.Info("device: " + argv[0] + ": " + strings.TrimRight(line, "\n"))
	}
	if err != nil {
		return fmt.Errorf("run %s: %w", argv[0], err)
	}
	return nil
}
