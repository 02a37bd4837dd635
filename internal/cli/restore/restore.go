package restore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/state/backup"
)

// leasesFile is the file in the state folder that stores the voters for partition_policy=QUORUM.
const leasesFile = "leases.json"

// restoredMark is added to leasesFile so that the daemon knows that the stored voters may be out of date.
type restoredMark struct {
	Restored bool `json:"restored"`
}

// These constants are the exit statuses of the command.
const (
	exitOK, exitFailure, exitUsage = 0, 1, 2
)

// Main runs "supvisors restore" and returns the exit status.
func Main(args []string, in io.Reader, out, errOut io.Writer) int {
	line, err := config.ParseCommandLine(args, subcommand.Restore.Flags)
	switch {
	case errors.Is(err, cmdline.ErrHelp):
		fmt.Fprint(out, subcommand.Restore.Help())
		return exitOK
	case err == nil && (len(line.Words) != 1 || line.Words[0] == ""):
		err = errors.New("supvisors restore takes one file, which supervisorctl backup has written")
	}
	if err != nil {
		fmt.Fprintf(errOut, "Error: %s\n", err)
		return exitUsage
	}
	if err := restore(line.Words[0], line.Daemon, in, out); err != nil {
		text := err.Error()
		if bad, ok := errors.AsType[*config.Error](err); ok {
			text = bad.Reveal().Explained()
		}
		fmt.Fprintf(errOut, "Error: %s\nNothing was changed.\n", text)
		return exitFailure
	}
	return exitOK
}

func restore(name string, flags config.Flags, in io.Reader, out io.Writer) error {
	path, err := config.Find(flags)
	if err != nil {
		return fmt.Errorf("%w\nThe backup has the configuration files of its node. Extract them with: "+
			"tar xzf %s config", err, shellword.Quote(name))
	}
	cfg, err := configfiles.Load(config.LoadPartly, path, flags)
	if err != nil {
		return err
	}
	dir, pid := statedir.Target(cfg)
	if pid != 0 {
		return fmt.Errorf("supervisord runs with this configuration, with pid %d: stop it first, with supervisorctl shutdown", pid)
	}
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		in = file
	}
	uid := os.Geteuid()
	if cfg.Supervisord.User != "" {
		uid = cfg.Supervisord.UID
	}
	outside := map[string]string{}
	if cfg.Supvisors != nil && cfg.Supvisors.DisabilitiesFile != "" {
		outside[statedir.DisabilitiesBackupName] = cfg.Supvisors.DisabilitiesFile
	}
	earlier := backup.Replaced(dir)
	revoked := revocations{replaced: statedir.Current(cfg)}
	amend := func(staged string) error {
		if err := revoked.carryOver(staged); err != nil {
			return err
		}
		return store(staged, leasesFile, restoredMark{Restored: true})
	}
	m, kept, err := backup.Restore(in, backup.Target{Dir: dir, UID: uid, Outside: outside, Amend: amend})
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	fmt.Fprintf(out, "%s has the state of %s from %s\n", dir, m.Node, m.Time.Local().Format("2006-01-02 15:04:05"))
	if kept != "" {
		fmt.Fprintf(out, "the previous state was moved to %s\n", kept)
	}
	for _, state := range earlier {
		// An earlier copy may have been inside the folder that this restore has just renamed.
		if _, err := os.Stat(state.Path); err != nil {
			continue
		}
		fmt.Fprintf(out, "an earlier restore has left %s: remove it if you no longer need it\n", state.Path)
	}
	for _, line := range revoked.report {
		fmt.Fprintln(out, line)
	}
	reportAbsentFiles(out, m)
	return nil
}

// reportAbsentFiles names the files that the node needs, and that neither the backup nor this host has.
func reportAbsentFiles(out io.Writer, m backup.Manifest) {
	paths := m.EnvironmentFiles
	for _, file := range m.Missing {
		paths = append(paths, file.Path)
	}
	for _, path := range paths {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintf(out, "warning: the configuration needs %q, which is neither in the backup nor on this host\n",
				path)
		}
	}
}
