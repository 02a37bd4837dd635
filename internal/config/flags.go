package config

import (
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Flags are the options of the daemon's command line.
type Flags struct {
	Configuration string
	// Values maps option names of [supervisord] to the values that override them.
	Values map[string]string
	// Help and Version ask the caller to print that text and exit. ParseFlags ignores all later flags.
	Help, Version bool
	// Site is set by the caller, not by a flag. If it is nil, no configuration sets are read and the node's
	// nickname is the identifier from [supervisord].
	Site Site
}

// daemonFlags lists the flags of supervisord. A flag without its own case in ParseFlags overrides the
// [supervisord] option of the same name.
var daemonFlags = []CommandFlag{
	{Short: "c", Long: "configuration", Arg: true},
	{Short: "n", Long: "nodaemon", Arg: false},
	{Short: "s", Long: "silent", Arg: false},
	{Short: "h", Long: "help", Arg: false},
	{Short: "?", Long: "", Arg: false},
	{Short: "v", Long: "version", Arg: false},
	{Short: "u", Long: "user", Arg: true},
	{Short: "m", Long: "umask", Arg: true},
	{Short: "d", Long: "directory", Arg: true},
	{Short: "l", Long: "logfile", Arg: true},
	{Short: "y", Long: "logfile_maxbytes", Arg: true},
	{Short: "z", Long: "logfile_backups", Arg: true},
	{Short: "e", Long: "loglevel", Arg: true},
	{Short: "j", Long: "pidfile", Arg: true},
	{Short: "i", Long: "identifier", Arg: true},
	{Short: "q", Long: "childlogdir", Arg: true},
	{Short: "k", Long: "nocleanup", Arg: false},
	{Short: "a", Long: "minfds", Arg: true},
	{Short: "t", Long: "strip_ansi", Arg: false},
	{Short: "", Long: "minprocs", Arg: true},
	{Short: "", Long: "profile_options", Arg: true},
}

// ParseFlags parses the command-line arguments, without the program name. An error has the text that Supervisor
// prints after "Error: ". Supervisor then prints "For help, use NAME -h" and exits with status 2.
func ParseFlags(args []string) (Flags, error) {
	f := Flags{Values: map[string]string{}}
	words, rest, err := Getopt(args, daemonFlags)
	if err != nil {
		return f, err
	}
	if len(rest) > 0 {
		return f, fmt.Errorf("positional arguments are not supported: %s", ini.ReprList(rest))
	}
	options := map[string]option{}
	for _, o := range new(Supervisord).options(blankSection()) {
		options[o.name] = o
	}
	for _, w := range words {
		given := false
		switch name := daemonFlags[w.Index].Long; name {
		case "help", "":
			f.Help = true
			return f, nil
		case "version":
			f.Version = true
			return f, nil
		case "profile_options": // This flag configures Python's profiler and is ignored.
		case "configuration":
			given = f.Configuration != ""
			f.Configuration = w.Arg
		default:
			if !daemonFlags[w.Index].Arg {
				w.Arg = "true"
			}
			if err := options[name].set(w.Arg); err != nil {
				return f, fmt.Errorf("invalid value for %s %s: %w", w.Name, ini.Repr(w.Arg), err)
			}
			_, given = f.Values[name]
			f.Values[name] = w.Arg
		}
		if given {
			return f, fmt.Errorf("conflicting command line option %s", ini.Repr(w.Name))
		}
	}
	return f, nil
}

// ParseCommandFlags is ParseFlags for a subcommand that takes the options of the daemon. It refuses --version, at which
// ParseFlags stops reading: the command would ignore the later options, and act on the wrong configuration.
func ParseCommandFlags(args []string) (Flags, error) {
	f, err := ParseFlags(args)
	if err == nil && f.Version {
		return f, errors.New("option --version not recognized; supvisors version prints the version")
	}
	return f, err
}
