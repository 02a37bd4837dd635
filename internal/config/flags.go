package config

import (
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Flags are the options of the daemon's command line.
type Flags struct {
	Configuration string
	Values        map[string]string // replace options of [supervisord]
	Help, Version bool              // print the text and do nothing else; flags after it were not looked at
	Site          Site              // no flag: the daemon and its commands add it. Without it, no sets are read and the nick is the identifier
}

// daemonFlags is the command line of supervisord. Flags without a case in ParseFlags are options of [supervisord].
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

// ParseFlags reads the command line without the name of the program. The text of an error is what Supervisor prints after
// "Error: "; the line after it is "For help, use NAME -h" and the exit status 2.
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
		case "profile_options": // of the Python interpreter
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
