package config

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// Config holds all settings from the configuration files and the command line. It is read-only after loading,
// so it is safe for concurrent use.
type Config struct {
	// Path is the path of the main configuration file, as the user gave it.
	Path string
	// Here is the absolute path of the main file's directory. It is the value of %(here)s.
	Here string
	// Included lists the files that were read because of [include], in order.
	Included []string
	// Sets lists the configuration sets that were read after the included files. It is empty after Restore.
	Sets []Set
	// Limits holds the values of all "nodes" options, including those of sections meant for other nodes. It is
	// empty after Restore.
	Limits []NodeSelector

	Supervisord Supervisord
	// Inet holds the [inet_http_server] and [inet_http_server:x] sections in file order.
	Inet []InetServer
	// Unix holds the [unix_http_server] and [unix_http_server:x] sections in file order.
	Unix []UnixServer
	// ServerURL is the URL that programs with serverurl=AUTO receive. It is empty if no server is configured.
	ServerURL string
	// Ctl is the [supervisorctl] section, or nil if that section is missing or invalid.
	Ctl *Ctl
	// Groups holds the valid process groups, sorted by priority and then by name.
	Groups []Group
	// Broken holds the groups with configuration errors. Unless the load was partial, it holds only apps.
	Broken []Broken
	// Supvisors is the [rpcinterface:supvisors] section. If it is nil, the daemon runs standalone, like
	// Supervisor.
	Supvisors *Supvisors
	Users     []User
	// ProxyLogin is the [proxy_login] section, or nil if there is none.
	ProxyLogin *ProxyLogin
	Notify     []Notify
	Ingress    Ingress
	// DNS is the [dns_server] section, or nil if there is none.
	DNS       *DNS
	Templates []Template
	Releases  []Release
	// Apps holds the apps whose nodes option admits this node. Their groups, templates and notifications are in the
	// lists above, unless AppError reports a problem.
	Apps []App
	// Credentials names the variables that are withheld from all versions of all apps.
	Credentials Variables `json:"-"`
	// variables says which sections use which variables of the daemon's environment.
	variables variableUses
	// Rest holds the [rest] and [rest:x] sections in file order.
	Rest []Rest
	// Device is the [device] section, or nil if no REST listener serves the device API.
	Device *Device
	// Agent is the [agent] section, or nil if no REST listener serves the agent API.
	Agent *Agent

	// Warnings holds the problems that do not stop the daemon, such as unknown options and ignored or replaced
	// values.
	Warnings []Problem

	// omitsAutostartInSet holds the programs for which OmitsAutostartInSet is true.
	omitsAutostartInSet map[string]bool
	// source keeps the parsed files, so that the configuration can be evaluated again, for example with another
	// numprocs.
	source *source
}

// Supervisord holds the options of the [supervisord] section, overridden by the command-line flags.
type Supervisord struct {
	NoDaemon bool
	Silent   bool
	// User is the account that the daemon switches to. If it is empty, the daemon keeps its user.
	User string
	// UID and GID are the numeric IDs of User, or -1 if User is empty.
	UID, GID int
	Umask    int
	// Directory is the working directory after the daemon detaches. If it is empty, the directory does not
	// change.
	Directory string
	// Logfile is the absolute path of the daemon's log, or "syslog".
	Logfile string
	// LogMaxBytes is the size at which the log is rotated. Zero disables rotation.
	LogMaxBytes int64
	LogBackups  int
	// LogLevel also covers Supervisor's extra levels: critical is 12, trace is -8 and blather is -12.
	LogLevel slog.Level
	// Pidfile is an absolute path.
	Pidfile     string
	Identifier  string
	ChildLogDir string
	// LastingLogDir replaces ChildLogDir for the logs that must outlast a reboot. It is empty unless ChildLogDir is /tmp
	// by default, which many systems clear when they boot.
	LastingLogDir string
	MinFDs        int
	MinProcs      int
	// NoCleanup keeps the automatically named log files of earlier runs.
	NoCleanup bool
	StripANSI bool
	// PrintOutput prints program output instead of writing it to automatically named logs. It requires
	// NoDaemon.
	PrintOutput bool
	// StateDir is the state_dir option of this section. Use Config.StateDir for the effective directory.
	StateDir string
	// RestoreState makes the daemon remember across restarts which programs users started and stopped.
	RestoreState bool
	// History enables the recording of events and user actions.
	History bool
	// HistoryBytes is the maximum size of the recorded history.
	HistoryBytes int64
	// HistoryDays is the number of days for which the history is kept.
	HistoryDays int
	// Audit enables the audit log, which records API calls that change something.
	Audit bool
	// AuditBytes is the size at which the audit log is rotated.
	AuditBytes int64
	// AuditBackups is the number of rotated audit logs to keep.
	AuditBackups int
	// EditPrograms allows admins to edit program sections in the dashboard.
	EditPrograms bool
	// Fleet makes the node accept configuration sets from "supervisorctl apply".
	Fleet bool
	// Leftovers is the policy for orphaned processes that survived when an earlier daemon was killed.
	Leftovers Leftovers
	// Environment holds variables for all programs. They are already merged into each process.Spec.
	Environment []process.EnvVar
}

// Login holds the credentials of a server. A password is either clear text or "{SHA}" followed by its
// hexadecimal SHA-1.
type Login struct {
	// Username is empty if the server requires no login.
	Username string
	Password secret.String
	// ReadOnlyUsername names a second user with read-only access. It is empty if there is no such user.
	ReadOnlyUsername string
	ReadOnlyPassword secret.String
}

// InetServer describes an HTTP server on a TCP port. An empty Host means all addresses.
type InetServer struct {
	Section string
	Host    string
	Port    int
	Login
	// TokensOnly makes the port require a login even if there is no user and no token.
	TokensOnly bool
	// CertFile and KeyFile are absolute paths. They are empty if the server does not use TLS.
	CertFile, KeyFile string
	// CACerts is the absolute path of the CA certificates that nodes use to verify each other.
	// Other clients never need a certificate.
	CACerts string
	// PlainHTTP lets remote clients connect without TLS even if cluster_identity is enabled.
	PlainHTTP bool
	// AllowedHosts lists additional host names under which browsers may reach the server. An entry is a name,
	// "*.name" for all subdomains, or "*" for any host.
	AllowedHosts []string
	GetActions   GetActions
	Pos          ini.Position
}

// GetActions is the policy for GET requests that trigger an action of Supervisor's status page, such as
// ?action=stop.
type GetActions int

// These are the values of the legacy_get_actions option.
const (
	// ConfirmActions runs the action, but asks the user first if the browser does not name the referring page.
	ConfirmActions GetActions = iota
	// AllowActions always runs the action, as Supervisor does.
	AllowActions
	// DenyActions never runs the action.
	DenyActions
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
	Section string
	// File is the absolute path of the socket.
	File string
	// Mode holds the permission bits of the socket. The default is 0700.
	Mode int
	// UID and GID set the owner of the socket. The value -1 leaves the owner unchanged.
	UID, GID int
	Login
	Pos ini.Position
}

// Group returns the group with the given name, and whether it exists.
func (c *Config) Group(name string) (Group, bool) {
	for _, g := range c.Groups {
		if g.Name == name {
			return g, true
		}
	}
	return Group{}, false
}

// HasJobs reports whether any process has a schedule.
func (c *Config) HasJobs() bool {
	return slices.ContainsFunc(c.Groups, func(g Group) bool {
		return slices.ContainsFunc(g.Specs, func(spec *process.Spec) bool { return spec.Schedule != "" })
	})
}
