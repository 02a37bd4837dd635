package config

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

const (
	ctlSection   = "supervisorctl"
	ctlServerURL = "http://localhost:9001"
	ctlPrompt    = "supervisor"
)

// ctlPlugin names the section that enables the cluster commands of supervisorctl.
const ctlPlugin = "ctlplugin:supvisors"

// Ctl is the [supervisorctl] section.
type Ctl struct {
	ServerURL string
	// Username is empty if the option is not set.
	Username string
	Password secret.String
	Prompt   string
	// HistoryFile is the absolute path of the shell history. If it is empty, no history is saved.
	HistoryFile string
	// CACerts is the absolute path of the CA certificates for HTTPS. If it is empty, the system's are used.
	CACerts string
	// TokenFile is the absolute path of a file with an API token, or empty.
	TokenFile string
	// LocalNames limits the name of a program with replicas=all to the node of the daemon.
	LocalNames bool
	// Supvisors is true if the file has a [ctlplugin:supvisors] section. Only LoadCtl sets it.
	Supvisors bool
}

// LoadCtl reads the settings of supervisorctl from a configuration file. Like Supervisor, it does not follow
// [include]. Unlike Supervisor, it accepts a file without a [supervisorctl] section, and then takes the address
// and login from the server sections. An empty path yields the defaults. Errors have type *Error.
func LoadCtl(path string) (*Ctl, error) {
	if path == "" {
		return &Ctl{ServerURL: ctlServerURL, Prompt: ctlPrompt}, nil
	}
	l, err := newLoader(path, Flags{})
	if err == nil {
		l.doc, err = ini.LoadOne(path, func(section string) bool {
			return section == ctlSection || section == ctlPlugin || strings.Contains(section, "_http_server")
		})
	}
	if err != nil {
		return nil, &Error{Problems: fileProblems(path, err)}
	}
	c := l.readCtl()
	if !l.doc.Has(ctlSection) {
		l.fillCtlFromServers(c)
	}
	c.Supvisors = l.doc.Has(ctlPlugin)
	if l.problems != nil {
		return nil, &Error{Problems: l.problems}
	}
	return c, nil
}

func (c *Ctl) options(*section) []option {
	return []option{
		newOption("serverurl", "unix:///tmp/supervisor.sock", "the URL of the daemon",
			&c.ServerURL, normalizeURL).defaultingTo(ctlServerURL),
		newOption("username", "ops", "the user name to log in with", &c.Username, parseString).withoutDefault(),
		newOption("password", "secret", "the password to log in with, in clear text", &c.Password, secret.Parse).
			withoutDefault(),
		newOption("token_file", "~/.supvisors_token",
			"a file with an API token to use instead of username and password",
			&c.TokenFile, parseOptionalPath).withoutDefault(),
		newOption("ca_certs", "tls/ca.crt",
			"the CA certificates to trust for https",
			&c.CACerts, parseOptionalPath).defaultingTo("the system's CA certificates"),
		newOption("local_names", "false",
			"limit the name of a program with replicas=all, and GROUP:* of its group, to the node of this daemon",
			&c.LocalNames, ini.Bool),
		newOption("prompt", ctlPrompt, "the prompt of the interactive shell", &c.Prompt, parseString),
		newOption("history_file", "~/.sc_history", "the file for the command history of the interactive shell",
			&c.HistoryFile, parseOptionalPath).withoutDefault(),
	}
}

func (l *loader) readCtl() *Ctl {
	c := Ctl{ServerURL: ctlServerURL}
	s := l.section(ctlSection)
	s.read(c.options(s))
	return &c
}

// fillCtlFromServers sets the URL and login of c from the server that serverurl=AUTO selects.
func (l *loader) fillCtlFromServers(c *Ctl) {
	inet, unix := l.readServers()
	var login Login
	switch {
	case len(unix) > 0:
		login = unix[0].Login
	case len(inet) > 0:
		login = inet[len(inet)-1].Login
	default:
		l.fail(Problem{Pos: ini.Position{File: l.path}, Text: ".ini file does not include supervisorctl section"})
	}
	c.ServerURL = serverURL(inet, unix)
	// A hashed password cannot be used to log in, so the user has to supply the credentials.
	if !strings.HasPrefix(login.Password.Reveal(), "{SHA}") {
		c.Username = login.Username
		c.Password = login.Password
	}
}

// readOptionalCtl reads [supervisorctl] for the daemon. Errors in that section must not stop the daemon, so
// they become warnings and the result is nil.
func (l *loader) readOptionalCtl() *Ctl {
	if !l.doc.Has(ctlSection) {
		return nil
	}
	before := len(l.problems)
	c := l.readCtl()
	if s := l.section(ctlSection); c.LocalNames && s.optionPos("local_names").File != l.path {
		s.warnAt(s.optionPos("local_names"), "local_names",
			"local_names has no effect here, because supervisorctl reads no included files: move it to "+l.path)
	}
	for _, p := range l.problems[before:] {
		l.warn(p)
		c = nil
	}
	l.problems = l.problems[:before]
	return c
}

// normalizeURL makes the path of a unix:// address absolute.
func normalizeURL(s string) (string, error) {
	path, ok := strings.CutPrefix(s, "unix://")
	if !ok {
		return s, nil
	}
	path, err := ini.Normalize(path)
	return "unix://" + path, err
}
