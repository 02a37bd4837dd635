package host

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// Program returns the path of a process's executable, or the first word of its command if no executable is
// found.
func Program(s *process.Spec) string {
	words, err := process.SplitCommand(s.Command)
	if err != nil || len(words) == 0 {
		return secret.RedactCommand(s.Command)
	}
	if strings.Contains(words[0], "/") {
		if filepath.IsAbs(words[0]) || s.Directory == "" {
			return words[0]
		}
		return filepath.Join(secret.RedactIndented(s.Directory), words[0])
	}
	path := SearchPath()
	for _, v := range s.Environment {
		if v.Name == "PATH" {
			path = v.Value.Reveal()
		}
	}
	for dir := range strings.SplitSeq(path, ":") {
		file := filepath.Join(dir, words[0])
		if info, err := os.Stat(file); err == nil && !info.IsDir() && unix.Access(file, unix.X_OK) == nil {
			return file
		}
	}
	return secret.RedactCommand(words[0])
}
