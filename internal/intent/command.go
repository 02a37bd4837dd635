package intent

// Via says how a command has selected a process.
type Via int

// The values of Via.
const (
	ByName  Via = iota // ByName is a command that names the process. Only such a start runs a job at once.
	ByGroup            // ByGroup is a command for a group, or for another list that the user has not spelled out.
	ByAll              // ByAll is a command for all processes of a node.
)

// A Command says what a start or stop means. The zero value is a user's command by name, as Supervisor's own clients
// send it.
type Command struct {
	Via Via
	// Stamp is zero until the command has been stamped. A user's stop then gets the time of its arrival.
	Stamp Stamp
	// IsFromCluster is set for an order of the cluster. The node does not store it as the desired state, because the
	// cluster keeps its own. Such a start waits for the lease instead of being refused.
	IsFromCluster bool
	// IsForHeldReplicas limits the command to the replicas that this node holds. It then leaves the processes of the
	// same name on other nodes alone.
	IsForHeldReplicas bool
	// IsTemporaryForReplicas is set for a stop of several processes that no user has asked for. The stops of replicas
	// are then not stored, so the scheduler starts them again, here or elsewhere, once all processes have stopped.
	IsTemporaryForReplicas bool
	// IsForEveryCopy is set for a stop that is meant for the process wherever it runs, also on nodes that are out of
	// reach. It is not set if the user has chosen nodes.
	IsForEveryCopy bool
	// FailsIfUnsaved makes the start or stop of a replica fail if no node could write it to disk. Supervisor's methods
	// succeed then.
	FailsIfUnsaved bool
	// IsRestart is set in all calls of a user's restart, also on other nodes.
	IsRestart bool
	// Restart is not nil if the stops are the first half of a restart or an update that the local node carries out.
	Restart Restart
}

// A Restart joins the stops of a command to the starts that follow them. The process manager implements it.
type Restart interface {
	// IsPending reports whether the starts are still expected.
	IsPending() bool
}

// IsStopOfAll reports whether a stop with this command is a user's "stop all".
func (c Command) IsStopOfAll() bool { return c.Via == ByAll && c.Restart == nil && !c.IsFromCluster }

// ForHeldReplicas returns the command with IsForHeldReplicas set.
func (c Command) ForHeldReplicas() Command {
	c.IsForHeldReplicas = true
	return c
}
