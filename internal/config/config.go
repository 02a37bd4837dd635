package config

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// Config is everything that the configuration files and the command line say. It is read-only.
type Config struct {
	Path     string   // the configuration file as it was given
	Here     string   // its directory, absolute; what %(here)s stands for
	Included []string // files read because of [include], in order
	Sets     []Set    // read after them. It is empty in a restored configuration, like Limits
	Limits   []Limit  // the values of all options nodes, also of sections that do not exist on this node

	Supervisord Supervisord
	Inet        []InetServer // [inet_http_server] and [inet_http_server:x], in order of the file
	Unix        []UnixServer // [unix_http_server] and [unix_http_server:x], in order of the file
	ServerURL   string       // what serverurl=AUTO stands for; "" without a server
	Ctl         *Ctl         // [supervisorctl]; nil when there is none or it is not valid
	Groups      []Group      // by priority, then name
	Broken      []Broken     // groups with mistakes, of LoadPartly alone
	Supvisors   *Supvisors   // [rpcinterface:supvisors]; nil makes a plain Supervisor
	Users       []User       // [user:x]
	Notify      []Notify
	DNS         *DNS // [dns_server]; nil for none
	Templates   []Template
	Releases    []Release
	Rest        []Rest  // [rest] and [rest:x], in order of the file
	Device      *Device // [device]; nil when no listener of Rest serves the device API
	Agent       *Agent  // [agent]; nil when no listener of Rest serves the agent API

	// Warnings are what does not stop the daemon: unknown sections and options, values that are ignored or replaced.
	Warnings []Problem

	source *source // to load again with another numprocs
}

// Supervisord is the [supervisord] section, with the command line's flags over it.
type Supervisord struct {
	NoDaemon     bool
	Silent       bool
	User         string // "" keeps the user
	UID, GID     int    // of User; -1 without
	Umask        int
	Directory    string // to change to when the daemon detaches; "" stays
	Logfile      string // absolute, or "syslog"
	LogMaxBytes  int64  // size that triggers a rotation, 0 never
	LogBackups   int
	LogLevel     slog.Level // Supervisor's critical is 12, trace -8, blather -12
	Pidfile      string     // absolute
	Identifier   string
	ChildLogDir  string
	MinFDs       int
	MinProcs     int
	NoCleanup    bool // keep the automatic log files of former runs
	StripANSI    bool
	PrintOutput  bool             // print what would go to automatic logs; only in the foreground
	StateDir     string           // see Config.StateDir
	RestoreState bool             // the next start restores which programs users have started and stopped
	History      bool             // record what happens
	HistoryBytes int64            // the largest size of the history
	HistoryDays  int              // days for which the history is kept
	Audit        bool             // also record calls that change something in the audit trail
	AuditBytes   int64            // the size at which the audit trail is rotated
	AuditBackups int              // old files that are kept
	EditPrograms bool             // admins may change the sections of programs
	Fleet        bool             // take sets
	Leftovers    Leftovers        // what to do with the children of a daemon that was killed
	Environment  []process.EnvVar // also in the Environment of each Spec
}

// Login has the users of a server. A password is in clear text, or {SHA} and its SHA-1 in hexadecimal digits.
type Login struct {
	Username string // "" if no client needs a login
	Password secret.String
	// ReadOnlyUsername can read everything and change nothing; "" for no such user.
	ReadOnlyUsername string
	ReadOnlyPassword secret.String
}

// InetServer is a TCP server. Host "" stands for all addresses.
type InetServer struct {
	Section string
	Host    string
	Port    int
	Login
	CertFile, KeyFile string // absolute; "" without TLS
	CACerts           string // absolute; "" does not ask clients for a certificate
	PlainHTTP         bool   // other hosts need no TLS although the cluster has an identity of its own
	// AllowedHosts are names by which browsers may call the server beside those that are known to be its own: a name, *.name for
	// all below it, or * for any.
	AllowedHosts []string
	GetActions   GetActions
	Pos          ini.Position
}

// GetActions says what a GET request does that asks for an action of Supervisor's status page.
type GetActions int

// The values of legacy_get_actions.
const (
	ConfirmActions GetActions = iota // acts; asks the user first if the browser does not say which page the link is on
	AllowActions                     // always acts, as Supervisor does
	DenyActions                      // never acts
)

var getActionsNames = []string{"confirm", "allow", "deny"}

// String returns the value of legacy_get_actions.
func (g GetActions) String() string { return nameOf(getActionsNames, g) }

func parseGetActions(s string) (GetActions, error) {
	i := slices.Index(getActionsNames, strings.ToLower(s))
	if i < 0 {
		return 0, fmt.Errorf("%s is not one of %s", ini.Repr(s), strings.Join(getActionsNames, ", "))
	}
	return GetActions(i), nil
}

// UnixServer is a server on a Unix domain socket.
type UnixServer struct {
	Section  string
	File     string // absolute
	Mode     int    // permission bits, 0700 by default
	UID, GID int    // owner, -1 leaves it
	Login
	Pos ini.Position
}

// Group returns the group of that name.
func (c *Config) Group(name string) (Group, bool) {
	for _, g := range c.Groups {
		if g.Name == name {
			return g, true
		}
	}
	return Group{}, false
}

// HasJobs reports whether a schedule starts a process.
func (c *Config) HasJobs() bool {
	return slices.ContainsFunc(c.Groups, func(g Group) bool {
		return slices.ContainsFunc(g.Specs, func(spec *process.Spec) bool { return spec.Schedule != "" })
	})
}
