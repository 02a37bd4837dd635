package config

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/secret"
)

const (
	ctlSection   = "supervisorctl"
	ctlServerURL = "http://localhost:9001"
	ctlPrompt    = "supervisor"
)

// ctlPlugin is the section that brings the commands for a cluster.
const ctlPlugin = "ctlplugin:supvisors"

// Ctl is the [supervisorctl] section.
type Ctl struct {
	ServerURL   string
	Username    string // "" when not given
	Password    secret.String
	Prompt      string
	HistoryFile string // absolute; "" keeps no history
	CACerts     string // absolute path of the authorities for https; "" for those of the system
	TokenFile   string // absolute path of a file with a token; "" for none
	Supvisors   bool   // there is a [ctlplugin:supvisors]; of LoadCtl alone
}

// LoadCtl reads what supervisorctl wants of a configuration file. Nothing but the [supervisorctl] section is looked at, and
// [include] is not followed, as in Supervisor. Where that refuses a file without the section, the servers of the file tell how to reach
// them. Without a path the result is the defaults. The error is an *Error.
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
		l.ofServers(c)
	}
	c.Supvisors = l.doc.Has(ctlPlugin)
	if l.problems != nil {
		return nil, &Error{Problems: l.problems}
	}
	return c, nil
}

func (c *Ctl) options(*section) []option {
	return []option{
		row("serverurl", "unix:///tmp/supervisor.sock", "e.g. the server; without it, "+ctlServerURL, &c.ServerURL,
			normalizeURL),
		row("username", "ops", "e.g. the login of the server", &c.Username, plain),
		row("password", "secret", "e.g. its password, in clear text", &c.Password, secret.Parse),
		row("token_file", "~/.supvisors_token", "e.g. a file with a token, which replaces username and password",
			&c.TokenFile, parseOptionalPath),
		row("ca_certs", "tls/ca.crt", "e.g. the authorities to trust for https; without it, those of the system",
			&c.CACerts, parseOptionalPath),
		row("prompt", ctlPrompt, "the prompt of the shell", &c.Prompt, plain),
		row("history_file", "~/.sc_history", "e.g. the file for the commands that were typed", &c.HistoryFile,
			parseOptionalPath),
	}
}

func (l *loader) readCtl() *Ctl {
	c := Ctl{ServerURL: ctlServerURL}
	s := l.section(ctlSection)
	s.read(c.options(s))
	return &c
}

// ofServers takes the address and the login from the server that children are told of.
func (l *loader) ofServers(c *Ctl) {
	inet, unix := l.servers()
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
	if !strings.HasPrefix(login.Password.Reveal(), "{SHA}") { // else only its user knows it
		c.Username = login.Username
		c.Password = login.Password
	}
}

// ctl reads the section for the daemon, which starts whatever is in it.
func (l *loader) ctl() *Ctl {
	if !l.doc.Has(ctlSection) {
		return nil
	}
	before := len(l.problems)
	c := l.readCtl()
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
