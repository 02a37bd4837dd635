package cluster

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Identity describes a node: what supvisors_list says of it, and what it says of itself once it was met.
type Identity struct {
	Identifier  string   `json:"identifier"` // host:port
	Nick        string   `json:"nick"`
	Host        string   `json:"host"`
	Port        int      `json:"port"`
	Stereotypes []string `json:"stereotypes,omitempty"`
	// Machine tells which nodes share a host; their loads add up. Empty until the node was met.
	Machine string `json:"machine,omitempty"`
	// Network is what get_network_info answers about the node; the core only carries it. nil until the node was met.
	Network *Network `json:"network,omitempty"`
	// ServiceAddress is its service_address, which the core only carries.
	ServiceAddress string `json:"service_address,omitempty"`
}

// Network describes the host of a node, as the node itself sees it.
type Network struct {
	MachineID string             `json:"machine_id" xmlrpc:"machine_id"` // hardware address of its first interface with an address
	FQDN      string             `json:"fqdn" xmlrpc:"fqdn"`
	Addresses map[string]Address `json:"addresses" xmlrpc:"addresses"` // by name of the interface, loopback left out
}

// Address is what one network interface is known as.
type Address struct {
	HostName string   `json:"host_name" xmlrpc:"host_name"`
	Aliases  []string `json:"aliases" xmlrpc:"aliases"`
	IPv4     []string `json:"ipv4_addresses" xmlrpc:"ipv4_addresses"`
	NIC      NIC      `json:"nic_info" xmlrpc:"nic_info"`
}

// NIC is one network interface.
type NIC struct {
	Name    string `json:"nic_name" xmlrpc:"nic_name"`
	Address string `json:"ipv4_address" xmlrpc:"ipv4_address"`
	Netmask string `json:"netmask" xmlrpc:"netmask"`
}

// Modes is the state of the cluster as one node sees it, and what it is busy with (Supvisors' state and modes). Views, Reports and
// Deltas share its map and its lists, which are then only replaced. node.see changes a map in place until a View shares it.
type Modes struct {
	State     State                    `json:"state"`
	Degraded  bool                     `json:"degraded,omitempty"`
	Discovery bool                     `json:"discovery,omitempty"`
	Master    string                   `json:"master,omitempty"`
	Starting  bool                     `json:"starting,omitempty"`
	Stopping  bool                     `json:"stopping,omitempty"`
	Term      uint64                   `json:"term"`
	Instances map[string]InstanceState `json:"instances,omitempty"`
	// Lost are the processes that went down with their node and that no Master has taken care of yet. A new Master may not have seen
	// them: it may be the node that was lost, back again.
	Lost []process.Namespec `json:"lost,omitempty"`
	// Owed are the processes that this node was about to start when it had moved, stopped or started others. If it is lost, the Master starts them.
	Owed []process.Namespec `json:"owed,omitempty"`
	// Jobs names the applications for which this node has start or stop jobs. Earlier releases do not send it.
	Jobs []string `json:"jobs,omitempty"`
	// Done are the wait_exit programs that have ended as expected.
	Done []Done `json:"done,omitempty"`
	// Left are the nodes that took leave, as their users wanted: they are not missing.
	Left []string `json:"left,omitempty"`
	// Frozen are the processes that the cluster must not start, because lost nodes may run them.
	Frozen []Frozen `json:"frozen,omitempty"`
	// Voters are those that elect a Master, as this node counts them while the nodes do not all see the same.
	Voters []string `json:"voters,omitempty"`
}

// with returns the Modes that show one instance in another state.
func (m Modes) with(identifier string, s InstanceState) Modes {
	m.Instances = maps.Clone(m.Instances)
	if m.Instances == nil {
		m.Instances = map[string]InstanceState{}
	}
	m.Instances[identifier] = s
	return m
}

// without returns the Modes that do not show an instance.
func (m Modes) without(identifier string) Modes {
	m.Instances = maps.Clone(m.Instances)
	delete(m.Instances, identifier)
	return m
}

// Tick is the heartbeat that clients can see: a counter and two clocks of the node that sent it.
type Tick struct {
	Counter int     `json:"counter"`
	Wall    float64 `json:"wall"` // seconds since the Epoch
	Mono    float64 `json:"mono"` // seconds of the node's monotonic clock
	// Sum is the checksum of all its processes, 0 when it does not come with this tick; see compareSum.
	Sum uint64 `json:"sum,omitempty"`
}

// ProcessInfo is all that a node tells about one of its processes. Times are seconds: Start, Stop and Now since the Epoch, the
// …Mono ones of the node's monotonic clock.
type ProcessInfo struct {
	Group   string        `json:"group"`
	Name    string        `json:"name"`
	Program string        `json:"program"`
	Index   int           `json:"index,omitempty"`
	State   process.State `json:"state"`
	PID     int           `json:"pid,omitempty"`

	Start     float64 `json:"start,omitempty"`
	Stop      float64 `json:"stop,omitempty"`
	Now       float64 `json:"now"` // when the node said this
	StartMono float64 `json:"start_mono,omitempty"`
	StopMono  float64 `json:"stop_mono,omitempty"`
	NowMono   float64 `json:"now_mono"`

	// Change counts the changes of state of the process, wherever they happened: each node goes on from the greatest that it has heard of.
	// It tells what came last where clocks differ; 0 is from a node that does not count.
	Change uint64 `json:"change,omitempty"`

	Expected   bool   `json:"expected,omitempty"`
	SpawnErr   string `json:"spawnerr,omitempty"`
	How        string `json:"how,omitempty"` // how its last child ended: "exit status 3"
	By         string `json:"by,omitempty"`  // the user that caused its state, with the address
	ExtraArgs  string `json:"extra_args,omitempty"`
	ByCluster  bool   `json:"by_cluster,omitempty"` // the cluster has started it, without a request
	HasCrashed bool   `json:"has_crashed,omitempty"`
	Disabled   bool   `json:"disabled,omitempty"`

	Restarts      int     `json:"restarts,omitempty"`       // automatic restarts since the last requested start
	FlappingUntil float64 `json:"flapping_until,omitempty"` // since the Epoch; see process.Info.Flapping

	NextRun float64 `json:"next_run,omitempty"` // by its schedule, since the Epoch
	Job     bool    `json:"job,omitempty"`      // it has a schedule; a node of an older release does not tell

	Services string `json:"services,omitempty"` // that it offers, as process.JoinServices writes them
	// ServiceIPs are the IP addresses in the option address of a process with Services.
	ServiceIPs process.NameList `json:"service_ips,omitempty"`

	// Leased is true if the process has a child, and its node has the rule QUORUM for it.
	Leased bool `json:"leased,omitempty"`

	Unhealthy string `json:"unhealthy,omitempty"` // RUNNING: why it does not do its work
	// AddressLost is true if Unhealthy is about an address of the process, and not about a sign of life.
	AddressLost bool `json:"address_lost,omitempty"`

	Waiting string `json:"waiting,omitempty"` // STARTING: what it waits for
	Needy   bool   `json:"needy,omitempty"`   // STARTING, STOPPING: it waits for other processes, which takes as long as it takes
	Culprit string `json:"culprit,omitempty"` // STARTING: of those, what will not get there by itself

	// These fields hold what code needs to know of SpawnErr, Waiting and By. Earlier releases do not send them; see
	// fillLegacyKinds.
	SpawnErrKind process.SpawnErrKind `json:"spawnerr_kind,omitempty"`
	WaitKind     process.WaitKind     `json:"wait_kind,omitempty"`
	Awaited      process.NameList     `json:"awaited,omitempty"`
	ByLogin      string               `json:"by_login,omitempty"`

	Origin Origin `json:"origin,omitempty"` // who has caused its state

	RunPolicy RunPolicy `json:"run_policy,omitempty"`

	// Rollout is the release or set with which its failures began. It is only sent for a process that flaps or has failed.
	Rollout process.Rollout `json:"rollout,omitzero"`

	Returns bool `json:"returns,omitempty"` // STOPPING, STOPPED, EXITED: its node will start it again
	Ends    bool `json:"ends,omitempty"`    // STOPPING, STOPPED: because its node ends

	StartTime float64 `json:"start_time,omitempty"` // how long a start may take, 0 for StartSecs
	StopTime  float64 `json:"stop_time,omitempty"`  // how long a stop may take, 0 for StopWaitSecs

	StartSecs    int  `json:"startsecs"`
	StopWaitSecs int  `json:"stopwaitsecs"`
	HasStdout    bool `json:"stdout,omitempty"`
	HasStderr    bool `json:"stderr,omitempty"`
}

// Origin says who has caused the state of a process.
type Origin string

// The values of Origin.
const (
	OriginUnknown Origin = ""        // The node has an earlier release.
	OriginUser    Origin = "user"    // A client has asked for it, on the node or through the cluster.
	OriginCluster Origin = "cluster" // A sequence or a strategy of the cluster has ordered it.
	OriginRollout Origin = "rollout" // It is part of a roll-out.
	OriginNode    Origin = "node"    // It follows from the configuration, an update, or the process itself.
)

// Namespec returns the name of the process.
func (p *ProcessInfo) Namespec() process.Namespec {
	return process.Namespec{Group: p.Group, Process: p.Name}
}

// restarting reports whether the node stops the process in order to start it again.
func (p *ProcessInfo) restarting() bool {
	return p.Returns && (p.State == process.Stopping || p.State == process.Stopped)
}

// down reports whether the process is stopped and no restart is under way. It is true for nil: the node does not have the process.
func (p *ProcessInfo) down() bool { return p == nil || p.State.IsStopped() && !p.restarting() }

// Uptime returns how long the process had been up when the node last said so.
func (p *ProcessInfo) Uptime() float64 {
	if p.State == process.Running || p.State == process.Stopping {
		return p.NowMono - p.StartMono
	}
	return 0
}

// startTime and stopTime are how long the node may take.
func (p *ProcessInfo) startTime() time.Duration { return limit(p.StartTime, p.StartSecs) }
func (p *ProcessInfo) stopTime() time.Duration  { return limit(p.StopTime, p.StopWaitSecs) }

func limit(own float64, supervisor int) time.Duration {
	if own > 0 {
		return time.Duration(own * float64(time.Second))
	}
	return process.Seconds(supervisor)
}

// crashed reports whether the process ended in a way that nobody wanted.
func (p *ProcessInfo) crashed() bool {
	return p.State == process.Fatal || p.State == process.Exited && !p.Expected
}

// Forced is a state that a node shows for a process because an order about it came to nothing: no node could take it, or the
// expected event did not come in time. It lasts until the process is heard of again.
type Forced struct {
	Namespec process.Namespec `json:"namespec"`
	State    process.State    `json:"state"`            // FATAL for a start, STOPPED for a stop, UNKNOWN withdraws it
	Reason   string           `json:"reason"`           // in Supvisors' words
	Detail   string           `json:"detail,omitempty"` // what is known beyond them
	Since    float64          `json:"since"`            // seconds since the Epoch
}

// Explanation returns the reason, with what is known beyond it.
func (f *Forced) Explanation() string { return explanation(f.Reason, f.Detail) }

func explanation(reason, detail string) string { return strings.Trim(reason+"; "+detail, "; ") }

// Consistent holds the options that must be the same on all nodes (Supvisors compares its strategies).
type Consistent struct {
	AutoFence    bool   `json:"auto_fence"`
	Starting     string `json:"starting_strategy"`
	Conciliation string `json:"conciliation_strategy"`
	Failure      string `json:"supvisors_failure_strategy"`
}

// Report is everything that a node tells the others about itself. It is sent whole when a peer connects, then kept up to date by
// deltas numbered from Seq+1 on. Epoch identifies one run of the node.
type Report struct {
	Identity   Identity      `json:"identity"`
	Epoch      string        `json:"epoch"`
	Seq        uint64        `json:"seq"`
	Consistent Consistent    `json:"options"`
	Core       []string      `json:"core_identifiers"` // null from a node that does not tell
	Modes      Modes         `json:"modes"`
	Tick       Tick          `json:"tick"`
	Processes  []ProcessInfo `json:"processes"`
	Forced     []Forced      `json:"forced,omitempty"`
	Locks      []string      `json:"locks,omitempty"` // applications that hold an update lock there
	Standing   Standing      `json:"standing,omitempty"`
	Ending     *Ending       `json:"ending,omitempty"` // nil for a node that goes on
	Spares     bool          `json:"spares,omitempty"` // see LocalSpares
	Drain      *Drain        `json:"drain,omitempty"`
	Records    []Record      `json:"records,omitempty"` // the desired state, including the records of other nodes
}

// Drain describes how a user has drained a node. It is immutable.
type Drain struct {
	By      string   `json:"by,omitempty"`       // the user, with the address
	ByLogin string   `json:"by_login,omitempty"` // the user alone
	Held    []string `json:"held,omitempty"`     // the managed processes that were up there
}

// Delta is one change of a Report: exactly one of its fields is set.
type Delta struct {
	Modes *Modes `json:"modes,omitempty"`
	// Instance is all that has changed in the Modes. When many nodes find each other, they would not say much else to each other.
	Instance *SeenInstance `json:"instance,omitempty"`
	// Paid is all that has changed too: these have left a long list Owed. A node of an older release keeps them until the next whole Modes.
	Paid []process.Namespec `json:"paid,omitempty"`

	Tick    *Tick             `json:"tick,omitempty"`
	Process *ProcessInfo      `json:"process,omitempty"` // added, changed, enabled or disabled
	Removed *process.Namespec `json:"removed,omitempty"`
	Forced  *Forced           `json:"forced,omitempty"`
	Locks   *[]string         `json:"locks,omitempty"`

	Standing *Standing `json:"standing,omitempty"`

	Ending *Ending      `json:"ending,omitempty"`
	Ended  *ProcessInfo `json:"ended,omitempty"` // a process that is on its way down while its node ends
	Spares *bool        `json:"spares,omitempty"`
	Drain  *Drain       `json:"drain,omitempty"` // comes only with Spares

	Records []Record `json:"records,omitempty"` // additions to the desired state; earlier releases ignore them
}

// SeenInstance is the state of one instance as a node sees it.
type SeenInstance struct {
	Identifier string        `json:"identifier"`
	State      InstanceState `json:"state"`
}

// ModesAfter returns the Modes of a node, which were old, after the Delta; ok is false when it does not change them.
func (d *Delta) ModesAfter(old Modes) (m Modes, ok bool) {
	switch {
	case d.Modes != nil:
		return *d.Modes, true
	case d.Instance != nil:
		return old.with(d.Instance.Identifier, d.Instance.State), true
	case d.Paid != nil:
		old.Owed = slices.DeleteFunc(slices.Clone(old.Owed),
			func(ns process.Namespec) bool { return slices.Contains(d.Paid, ns) })
		return old, true
	}
	return old, false
}

// changeOfModes returns the Delta that tells that the Modes were a and are b; ok is false when they are the same.
func changeOfModes(a, b *Modes) (d Delta, ok bool) {
	whole := a.State != b.State || a.Degraded != b.Degraded || a.Discovery != b.Discovery || a.Master != b.Master ||
		a.Starting != b.Starting || a.Stopping != b.Stopping || a.Term != b.Term ||
		len(a.Instances) != len(b.Instances) ||
		!slices.Equal(a.Lost, b.Lost) || !slices.Equal(a.Done, b.Done) || !slices.Equal(a.Left, b.Left) ||
		!slices.Equal(a.Voters, b.Voters) || !slices.Equal(a.Frozen, b.Frozen) || !slices.Equal(a.Jobs, b.Jobs)
	var seen *SeenInstance
	if !oneMap(a.Instances, b.Instances) {
		for id, s := range b.Instances {
			if old, known := a.Instances[id]; !known || old != s {
				whole = whole || !known || seen != nil
				seen = &SeenInstance{Identifier: id, State: s}
			}
		}
	}
	if !slices.Equal(a.Owed, b.Owed) {
		if paid := paidOf(a.Owed, b.Owed); paid != nil && !whole && seen == nil {
			return Delta{Paid: paid}, true
		}
		whole = true
	}
	if whole {
		sent := *b
		return Delta{Modes: &sent}, true
	}
	return Delta{Instance: seen}, seen != nil
}

// oneMap reports whether two Modes share their map, which then has the same in it: a shared map is never written.
func oneMap(a, b map[string]InstanceState) bool {
	return reflect.ValueOf(a).Pointer() == reflect.ValueOf(b).Pointer()
}

// seconds returns a duration as the number that Supvisors' wires carry.
func seconds(d time.Duration) float64 { return d.Seconds() }
