package process

import (
	"reflect"
	"strconv"
	"strings"
)

// MaxReplicas is the highest number of replicas that one program may have.
const MaxReplicas = 1000

// Replica is the part of a Spec that only replicas have. It omits the number of replicas and the placement options,
// so that a change of those restarts no process. Spec.Index is the number of the replica.
type Replica struct {
	// IsExclusive is true if the replica runs under a lease in a cluster.
	IsExclusive bool `json:"exclusive,omitempty"`
	// Port is the value of %(port)d and $PORT, or 0 if the program has no port.
	Port int `json:"port,omitempty"`
	// Version is the version of the app that the replica belongs to. It is 0 outside an app.
	Version int `json:"version,omitempty"`
}

// ReplicaOptions holds the options of a program that decide how many replicas it has and where they run.
type ReplicaOptions struct {
	// Count is the value of the replicas option. It is 0 if IsOnAllNodes is true.
	Count int `json:"count"`
	// IsOnAllNodes is true for replicas=all.
	IsOnAllNodes bool `json:"all,omitempty"`
	// MaxPerNode limits the replicas on one node. Zero means no limit.
	MaxPerNode int `json:"max_per_node,omitempty"`
	// MaxUnavailable is the value of the max_unavailable option, or 0 if it is not set. See Budget.
	MaxUnavailable int `json:"max_unavailable,omitempty"`
	// IsExclusive is true for exclusive=true, and for a job with replicas=1.
	IsExclusive bool `json:"exclusive,omitempty"`
	// IsJob is true if the program has a schedule.
	IsJob bool `json:"job,omitempty"`
	// BeginsStopped is true if the replicas wait for a user's start. It is never true for a job.
	BeginsStopped bool `json:"begins_stopped,omitempty"`
	// Port is the port of the first replica. It is 0 if the program has no port or HasAutoPort is true.
	Port int `json:"port,omitempty"`
	// HasAutoPort is true for port=auto.
	HasAutoPort bool `json:"auto_port,omitempty"`
	// HasDomain is true if the ingress serves the program. Web has the entries.
	HasDomain bool `json:"has_domain,omitempty"`
	// HasFixedListener is true if the program has a domain, and also the option sockets or address.
	HasFixedListener bool `json:"fixed_listener,omitempty"`
}

// AllowsSpare reports whether the program may get an extra replica that serves its domain while the others restart.
func (o ReplicaOptions) AllowsSpare() bool { return o.HasDomain && o.SpareObstacle() == "" }

// CountPorts returns the size of the program's range of ports, which includes the port of its spare.
func (o ReplicaOptions) CountPorts() int {
	if o.AllowsSpare() {
		return o.Count + 1
	}
	return max(o.Count, 1)
}

// SpareObstacle returns a clause that names the option which rules out a spare, or "".
func (o ReplicaOptions) SpareObstacle() string {
	switch {
	case o.HasFixedListener:
		return "it has sockets or an address"
	case o.IsExclusive:
		return "it has exclusive=true"
	case o.IsOnAllNodes:
		return "it has replicas=all"
	case o.Count >= MaxReplicas:
		return "it has the highest possible number of replicas"
	}
	return ""
}

// Budget returns how many replicas may be unavailable at once because of deploys, restarts and moves: max_unavailable,
// or else a tenth of Count, and at least one. For replicas=all, the caller first sets Count to the number of nodes.
func (o ReplicaOptions) Budget() int {
	if o.MaxUnavailable > 0 {
		return o.MaxUnavailable
	}
	return max(o.Count/10, 1)
}

// ReplicaName returns the process name of one replica of a program.
func (o ReplicaOptions) ReplicaName(program string, index int) string {
	if o.IsOnAllNodes {
		return program
	}
	return program + "_" + strconv.Itoa(index)
}

// ParseReplicaName splits a name such as "web_3" into the program and the number of the replica.
func ParseReplicaName(name string) (program string, index int, ok bool) {
	at := strings.LastIndexByte(name, '_')
	if at < 0 {
		return "", 0, false
	}
	index, err := strconv.Atoi(name[at+1:])
	if err != nil || index < 0 || strconv.Itoa(index) != name[at+1:] {
		return "", 0, false
	}
	return name[:at], index, true
}

// ReplicatedProgram describes a program with replicas as it is active on one node. By publishing it, the node
// offers to run replicas of the program. The node creates a replica's process only when the Master assigns it.
type ReplicatedProgram struct {
	Group   string `json:"group"`
	Program string `json:"program"`
	ReplicaOptions
	Web
	// Version is the version of the app that the program belongs to. It is 0 outside an app.
	Version int `json:"version,omitempty"`
	// IsInSet is true if a set defines the program's group.
	IsInSet bool `json:"in_set,omitempty"`
	// ReadAt is when the node read this definition from its files, in microseconds since the Unix epoch.
	ReadAt int64 `json:"read_at"`
	// IsDisabled is true if a user has disabled the program on the node.
	IsDisabled bool `json:"disabled,omitempty"`
	// IsManualTask is true if the program has autostart=false, autorestart=false and no schedule.
	IsManualTask bool `json:"manual_task,omitempty"`
	// NeedsSoleAccess is true if a second process on the node could overwrite the data of the program. A single replica
	// then stops before its successor starts. The field does not limit the number of replicas.
	NeedsSoleAccess bool `json:"sole_access,omitempty"`
	// IsOutdated is true while the node may lack the cluster's version of the set or app that has the program.
	IsOutdated bool `json:"outdated,omitempty"`
	// IsRetired is true if the node has lost the program, a job, and only finishes a run. Count is then 0.
	IsRetired bool `json:"retired,omitempty"`
	// Replacing lists the process names of the replicas that the node is restarting or replacing in place. They
	// stay assigned to the node, even while their processes are stopped or do not exist.
	Replacing []string `json:"replacing,omitempty"`
	// Spared lists the process names of the replicas that the budget has kept out of a rollback or a catch-up.
	Spared []string `json:"spared,omitempty"`
	// Services lists the names of the program's services, which exist even while it has no replica.
	Services []string `json:"services,omitempty"`
	// BusyPorts lists the TCP ports from FirstAutoPort to LastAutoPort that were in use on the host when the
	// program became active. It is set only if HasAutoPort is true.
	BusyPorts []int `json:"busy_ports,omitempty"`
	// HasNamesake is true if a process without replicas has the name of the group. Only the scheduler of a
	// standalone daemon needs it, because that scheduler knows no processes but replicas.
	HasNamesake bool `json:"-"`
}

// FirstAutoPort and LastAutoPort delimit the ports that port=auto chooses from. They lie below the ports that Linux
// gives to outgoing connections and those that Kubernetes gives to services.
const (
	FirstAutoPort = 15000
	LastAutoPort  = 29999
)

// Name returns the group and the name of the program.
func (p *ReplicatedProgram) Name() Namespec { return Namespec{Group: p.Group, Process: p.Program} }

// GetsSecrets reports whether the replicas get the secrets that the cluster stores under the name of their group.
func (p *ReplicatedProgram) GetsSecrets() bool { return p.Version > 0 || p.IsInSet }

// Equal reports whether two descriptions have the same values. Either may be nil.
func (p *ReplicatedProgram) Equal(other *ReplicatedProgram) bool { return reflect.DeepEqual(p, other) }
