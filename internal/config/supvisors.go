package config

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Supvisors is the [rpcinterface:supvisors] section.
type Supvisors struct {
	SoftwareName string
	// SoftwareIcon is the absolute path of an existing icon file, or empty.
	SoftwareIcon string

	// Instances holds the nodes from supvisors_list, in order. It is empty for a single node or with discovery
	// only.
	Instances []Instance
	// Join lists additional peers as host or host:port.
	Join []string
	// MulticastGroup is the address:port for node discovery. If it is empty, discovery is off.
	MulticastGroup string
	// MulticastInterface is the IPv4 address of the interface for discovery. Empty means all interfaces.
	MulticastInterface string
	MulticastTTL       int
	Stereotypes        []string

	// RulesFiles holds the sorted absolute paths of the existing files that match rules_files.
	RulesFiles []string
	// CSSFiles holds the sorted absolute paths of the existing files that match css_files.
	CSSFiles []string

	AutoFence bool
	// InactivityTicks is the number of 5-second ticks, from 2 to 720, after which a silent node is considered
	// lost.
	InactivityTicks int
	// NodeTimeout is how long a node may be silent before it is lost, from 0.5 s to an hour. It is 0 if it is not set.
	NodeTimeout time.Duration

	EventLink EventLink
	// EventPort is the port on which the node publishes events. Zero means the HTTP port plus 1.
	EventPort int

	// SynchroOptions holds at least one condition that ends the cluster's initial synchronization.
	SynchroOptions []rules.SyncOption
	// SynchroTimeout is between 15 seconds and 20 minutes.
	SynchroTimeout  time.Duration
	CoreIdentifiers []string
	FailureStrategy rules.FailureStrategy
	Starting        rules.StartingStrategy
	Conciliation    rules.ConciliationStrategy
	// StrictRules rejects all rules files if any of them contains an error.
	StrictRules bool
	// StrictConsistency isolates nodes whose strategy options differ from those of this node.
	StrictConsistency bool
	// WaitExitLimit is the longest wait for a program with wait_exit to exit. Zero means no limit.
	WaitExitLimit time.Duration
	// OwnershipLease is the lease duration, from 2 to 60 seconds, of a process with the QUORUM partition
	// policy. It is zero if the option is not set; see LeaseDuration.
	OwnershipLease time.Duration

	// Identity makes nodes authenticate each other with certificates that the cluster issues. Each node stores
	// them in its state directory.
	Identity bool
	// ServiceAddress is the IP address advertised for services. If it is empty, the node's address is used.
	ServiceAddress string
	// ClusterSecret comes from cluster_secret or cluster_secret_file. If it is empty, the secret is derived
	// from the server's user name and password.
	ClusterSecret secret.String
	// DisabilitiesFile is the absolute path of the file that records disabled programs. Its directory need not
	// exist. If it is empty, nothing is saved.
	DisabilitiesFile string

	HostStats        bool
	ProcessStats     bool
	CollectingPeriod time.Duration
	// StatsPeriods holds one to three sampling periods, sorted.
	StatsPeriods []time.Duration
	// StatsHisto is the number of statistics samples to keep, from 10 to 1500.
	StatsHisto int
	// IrixMode reports the CPU load of a process relative to one core instead of all cores.
	IrixMode bool
	// TailLimit is the number of bytes of a log that a web page shows.
	TailLimit int64
	// TailfLimit is the number of bytes that a web page shows initially when it follows a log.
	TailfLimit int64

	Log SupvisorsLog
}

// DefaultLease outlasts a congested link or a pause of a few seconds, and still leaves time to stop the process.
const DefaultLease = 15 * time.Second

// LeaseDuration returns ownership_lease or its default.
func (v *Supvisors) LeaseDuration() time.Duration { return cmp.Or(v.OwnershipLease, DefaultLease) }

// SupvisorsLog configures the log for cluster messages.
type SupvisorsLog struct {
	// Own is true if the cluster has a separate log. With logfile=AUTO it is false, and the daemon's log is
	// used.
	Own bool
	// File is an absolute path, "syslog", or empty for no log file.
	File     string
	MaxBytes int64
	Backups  int
	Level    slog.Level
}

// SupvisorsProblem returns a Problem for an option of [rpcinterface:supvisors]. Its position is that of the
// option, or of the section header if the option is not set.
func (c *Config) SupvisorsProblem(key, text string) Problem {
	doc := c.Document()
	value, ok := doc.Lookup(supvisorsSection, key)
	if !ok {
		value.Pos = doc.Header(supvisorsSection)
	}
	return Problem{Pos: value.Pos, Section: supvisorsSection, Key: key, Text: text}
}

// UnknownCoreIdentifiers returns a warning for each name in core_identifiers that is neither a known node nor a
// known stereotype.
func (c *Config) UnknownCoreIdentifiers(known func(name string) bool) []Problem {
	var found []Problem
	for _, name := range c.Supvisors.CoreIdentifiers {
		if !known(name) {
			found = append(found, c.SupvisorsProblem("core_identifiers",
				name+" is not a known node or stereotype"))
		}
	}
	return found
}

// EventLink is the protocol of the event interface for clients.
type EventLink int

// These are the values of the event_link option. The numbers match those of Supvisors.
const (
	NoEventLink EventLink = iota
	ZMQ
	WebSocket
)

var eventLinks = []string{"NONE", "ZMQ", "WS"}

// String returns the protocol name as it is written in the configuration file.
func (l EventLink) String() string { return nameOf(eventLinks, l) }

// ParseEventLink parses the value of the event_link option, ignoring case.
func ParseEventLink(s string) (EventLink, error) {
	return parseEnum[EventLink]("event_link", eventLinks, s)
}

// StopTimeWithoutLease returns how long a process may take to stop when its lease cannot be renewed, including
// its pre_stop command. That is 2/5 of the lease.
//
// A longer stop has to begin earlier. So unless the user has chosen the time to stop, the process gets only a short time
// under the default lease, which leaves the rest for renewals on a slow link. That time grows more slowly than the
// lease, until it reaches 2/5 at twice the default. A longer lease therefore always tolerates a longer outage.
func StopTimeWithoutLease(spec *process.Spec, lease time.Duration) time.Duration {
	const defaultStopWaitSecs, shortStop = 10, 2 * time.Second
	hasDefaultWait := spec.StopWaitSecs == defaultStopWaitSecs || spec.AppDefaults.HasLongStopWait
	limit := lease * 2 / 5
	if lease >= DefaultLease && hasDefaultWait && spec.Hooks[process.PreStop] == "" {
		return min(limit, shortStop+(lease-DefaultLease)*2/3)
	}
	return limit
}
