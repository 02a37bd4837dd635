package config

import (
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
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
	// AppCache is also set by the caller. If it is nil, each load parses all apps.
	AppCache *AppCache
}

// daemonFlags lists the flags of supervisord. A flag without its own case in newFlags overrides the
// [supervisord] option of the same name.
var daemonFlags = []cmdline.Flag{
	{Short: "c", Long: "configuration", Value: cmdline.File, Help: "the configuration file (searched for if not given)"},
	{Short: "n", Long: "nodaemon"},
	{Short: "s", Long: "silent"},
	cmdline.HelpFlag,
	{Short: "?"},
	{Short: "v", Long: "version", Help: "print the version of Supervisor that the daemon replaces"},
	{Short: "u", Long: "user", Value: "USER"},
	{Short: "m", Long: "umask", Value: "UMASK"},
	{Short: "d", Long: "directory", Value: "FOLDER"},
	{Short: "l", Long: "logfile", Value: cmdline.File},
	{Short: "y", Long: "logfile_maxbytes", Value: "BYTES"},
	{Short: "z", Long: "logfile_backups", Value: "N"},
	{Short: "e", Long: "loglevel", Value: "LEVEL"},
	{Short: "j", Long: "pidfile", Value: cmdline.File},
	{Short: "i", Long: "identifier", Value: "NAME"},
	{Short: "q", Long: "childlogdir", Value: "FOLDER"},
	{Short: "k", Long: "nocleanup"},
	{Short: "a", Long: "minfds", Value: "N"},
	{Short: "t", Long: "strip_ansi"},
	{Long: "minprocs", Value: "N"},
	{Long: "profile_options", Value: "OPTIONS", Help: "accepted for compatibility, without effect"},
}

// ParseFlags parses the command-line arguments, without the program name. An error has the text that Supervisor
// prints after "Error: ". Supervisor then prints "For help, use NAME -h" and exits with status 2.
func ParseFlags(args []string) (Flags, error) {
	given, rest, err := cmdline.Getopt(args, daemonFlags)
	if err != nil {
		return Flags{}, err
	}
	if len(rest) > 0 {
		return Flags{}, fmt.Errorf("positional arguments are not supported: %s", ini.ReprList(rest))
	}
	return newFlags(given)
}

// newFlags checks the values of the daemon's flags.
func newFlags(words []cmdline.Given) (Flags, error) {
	f := Flags{Values: map[string]string{}}
	options := map[string]option{}
	for _, o := range new(Supervisord).options(blankSection()) {
		options[o.name] = o
	}
	for _, w := range words {
		given := false
		switch name := w.Long; name {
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
			if !w.TakesValue() {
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

// CommandLine is the command line of a subcommand that also takes the options of the daemon.
type CommandLine struct {
	Daemon Flags
	// Own holds the given flags that the daemon does not have.
	Own []cmdline.Given
	// Words holds the positional arguments.
	Words []string
}

// ParseCommandLine parses the arguments of a subcommand with cmdline.Parse. It accepts the subcommand's own flags, and
// those of the daemon except --version.
func ParseCommandLine(args []string, own []cmdline.Flag) (CommandLine, error) {
	isOfDaemon := func(f cmdline.Flag) bool {
		return slices.ContainsFunc(daemonFlags, func(d cmdline.Flag) bool { return d.Long == f.Long })
	}
	given, words, err := cmdline.Parse(args, append(slices.DeleteFunc(slices.Clone(own), isOfDaemon), daemonFlags...))
	if err != nil {
		return CommandLine{}, err
	}
	line := CommandLine{Words: words}
	var forDaemon []cmdline.Given
	for _, g := range given {
		if isOfDaemon(g.Flag) {
			forDaemon = append(forDaemon, g)
		} else {
			line.Own = append(line.Own, g)
		}
	}
	line.Daemon, err = newFlags(forDaemon)
	switch {
	case line.Daemon.Help: // The flag was -?.
		err = cmdline.ErrHelp
	case line.Daemon.Version:
		err = errors.New("option --version not recognized; supvisors version prints the version")
	}
	return line, err
}
