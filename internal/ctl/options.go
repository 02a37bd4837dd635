package ctl

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
)

// options holds the settings from the command line and from the [supervisorctl] section. The command line takes
// precedence.
type options struct {
	serverURL          string
	username, password string
	prompt             string
	// configPath is the configuration file, or empty.
	configPath string
	// historyFile stores the command history of the shell. If it is empty, no history is saved.
	historyFile string
	// caCerts is the file with the certificate authorities for https. If it is empty, the system's authorities
	// are used.
	caCerts string
	target  target
	// tokenFile is the option token_file of the configuration, or empty.
	tokenFile string
	warnings  []string
	// interactive is set in the shell and with -i, when a user can answer prompts.
	interactive bool
	// supvisorsPlugin is set if the configuration has a [ctlplugin:supvisors] section.
	supvisorsPlugin bool
	// localNames is the option local_names of the configuration; see limitsNames.
	localNames bool
	args       []string
}

// ctlFlags are the options that come before the command. Supervisor accepts --c, --co and --con for --configuration.
var ctlFlags = []cmdline.Flag{
	cmdline.HelpFlag,
	{Short: "?"},
	{Short: "c", Long: "configuration", Value: cmdline.File, Help: "the configuration file (searched for if not given)"},
	{Short: "i", Long: "interactive", Help: "ask for logins and confirmations, as the interactive shell does"},
	{Short: "s", Long: "serverurl", Value: "URL", Help: "the daemon: http://host:port, https://host:port or unix:///path"},
	{Short: "u", Long: "username", Value: "NAME", Help: "log in as this user"},
	{Short: "p", Long: "password", Value: "PASSWORD", Help: "log in with this password"},
	{Short: "r", Long: "history_file", Value: cmdline.File, Help: "save the command history of the shell in this file"},
	{Long: "cacert", Shortest: "ca", Value: cmdline.File, Help: "trust the CA certificates in this PEM file for https"},
	{Long: "token-file", Value: cmdline.File, Help: "log in with the token in this file, instead of SUPVISORS_TOKEN"},
	{Long: "context", Shortest: "cont", Value: "NAME", Help: "use this saved login instead of the current one"},
	{Long: "version", Help: "print the version of supervisorctl"},
}

const helpText = `supervisorctl -- control applications run by supervisord from the cmd line.

Usage: %s [options] [action [arguments]]

Options:
%s%s
Without an action, supervisorctl starts an interactive shell. "help all" lists
all actions, and "ACTION --help" explains the arguments and flags of one.
`

// readOptions returns these errors if the user has requested the help text or the version.
var (
	errHelp    = errors.New("help requested")
	errVersion = errors.New("version requested")
)

// readOptions reads the command line, including the program name in args[0], and the configuration file. Its
// errors have the same texts as Supervisor's.
func readOptions(args []string) (options, error) {
	flags, rest, err := cmdline.Getopt(args[1:], ctlFlags)
	if err != nil {
		return options{}, err
	}
	given := map[string]string{}
	for _, f := range flags {
		name := f.Long
		if name == "help" || f.Short == "?" {
			return options{}, errHelp
		}
		if name == "version" {
			return options{}, errVersion
		}
		if name == "context" && f.Arg == "" {
			return options{}, errors.New("--context needs a name; the command context lists the names")
		}
		if name == "serverurl" && !isURL(f.Arg) {
			err := fmt.Errorf("invalid value for %s %s: value %[2]s is not a URL", f.Name, ini.Repr(f.Arg))
			return options{}, hintedError{error: err, hint: urlHint(f.Arg)}
		}
		if _, twice := given[name]; twice {
			return options{}, fmt.Errorf("conflicting command line option %s", ini.Repr(f.Name))
		}
		given[name] = f.Arg
	}
	o, err := loadTargetOptions(args[0], given, rest)
	if err != nil {
		return options{}, err
	}
	o.args = rest
	o.override(given)
	if needsNoTarget(rest) {
		o.warnOfUnusedFlags(rest[0], given)
		return o, nil
	}
	if o.cluster() != nil {
		return o, nil
	}
	if _, ok := given["cacert"]; ok && !client.IsHTTPS(o.serverURL) {
		o.warnings = append(o.warnings,
			"--cacert has no effect, because the URL of the server does not begin with https://")
	}
	if err := o.loadToken(given); err != nil {
		return options{}, err
	}
	o.avoidLockedPort(given)
	return o, nil
}

// loadOptions reads the options from a configuration file. If path is empty, it returns the defaults.
func loadOptions(path string) (options, error) {
	ctl, err := config.LoadCtl(path)
	var configErr *config.Error
	if errors.As(err, &configErr) {
		return options{}, hintedError{error: errors.New(configErr.Reveal().Explained()), hint: missingServerHint(path)}
	}
	if err != nil {
		return options{}, err
	}
	return options{
		configPath:      path,
		serverURL:       ctl.ServerURL,
		username:        ctl.Username,
		password:        ctl.Password.Reveal(),
		prompt:          ctl.Prompt,
		historyFile:     ctl.HistoryFile,
		supvisorsPlugin: ctl.Supvisors,
		caCerts:         ctl.CACerts,
		tokenFile:       ctl.TokenFile,
		localNames:      ctl.LocalNames,
	}, nil
}

// override replaces the configured options with those from the command line.
func (o *options) override(given map[string]string) {
	for name, field := range map[string]*string{
		"serverurl":    &o.serverURL,
		"username":     &o.username,
		"password":     &o.password,
		"history_file": &o.historyFile,
		"cacert":       &o.caCerts,
	} {
		if value, ok := given[name]; ok {
			*field = value
		}
	}
	_, asked := given["interactive"]
	o.interactive = asked || len(o.args) == 0
}

// isURL reports whether text has a URL scheme, followed by more than just a query or fragment.
func isURL(text string) bool {
	scheme, rest, ok := strings.Cut(text, ":")
	isInvalid := func(r rune) bool { return !isIdent(r) && !strings.ContainsRune("+-.", r) }
	if !ok || strings.ContainsFunc(scheme, isInvalid) {
		return false
	}
	rest = strings.TrimPrefix(rest, "//")
	return scheme != "" && rest != "" && !strings.ContainsAny(rest[:1], "?#")
}

// findConfiguration returns the first existing file among the default configuration paths, or "".
func findConfiguration(program string) string {
	for _, path := range config.SearchPaths(program) {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// printUsage prints an error about the command line, and a pointer to the help.
func printUsage(w io.Writer, program string, err error) {
	fmt.Fprintf(w, "Error: %s\nFor help, use %s -h\n", err, program)
}
