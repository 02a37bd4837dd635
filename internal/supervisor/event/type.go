package event

import "fmt"

// Type is a node in the tree of event types. Subscribing to a type includes everything below it.
type Type int

// The event types of Supervisor (docs/events), and those that Supvisors adds below TypeProcess.
const (
	TypeEvent Type = iota // TypeEvent is the abstract root type.
	TypeProcessState
	TypeProcessStateStopped
	TypeProcessStateExited
	TypeProcessStateStarting
	TypeProcessStateStopping
	TypeProcessStateBackoff
	TypeProcessStateFatal
	TypeProcessStateRunning
	TypeProcessStateUnknown
	TypeProcessCommunication
	TypeProcessCommunicationStdout
	TypeProcessCommunicationStderr
	TypeProcessLog
	TypeProcessLogStdout
	TypeProcessLogStderr
	TypeRemoteCommunication
	TypeSupervisorStateChange
	TypeSupervisorStateChangeRunning
	TypeSupervisorStateChangeStopping
	TypeTick
	TypeTick5
	TypeTick60
	TypeTick3600
	TypeProcessGroup
	TypeProcessGroupAdded
	TypeProcessGroupRemoved
	TypeProcess
	TypeProcessAdded
	TypeProcessRemoved
	TypeProcessEnabled
	TypeProcessDisabled
)

// types defines the hierarchy by giving each type's name and parent. The root is its own parent.
var types = [...]struct {
	name   string
	parent Type
}{
	TypeEvent:                         {name: "EVENT", parent: TypeEvent},
	TypeProcessState:                  {name: "PROCESS_STATE", parent: TypeEvent},
	TypeProcessStateStopped:           {name: "PROCESS_STATE_STOPPED", parent: TypeProcessState},
	TypeProcessStateExited:            {name: "PROCESS_STATE_EXITED", parent: TypeProcessState},
	TypeProcessStateStarting:          {name: "PROCESS_STATE_STARTING", parent: TypeProcessState},
	TypeProcessStateStopping:          {name: "PROCESS_STATE_STOPPING", parent: TypeProcessState},
	TypeProcessStateBackoff:           {name: "PROCESS_STATE_BACKOFF", parent: TypeProcessState},
	TypeProcessStateFatal:             {name: "PROCESS_STATE_FATAL", parent: TypeProcessState},
	TypeProcessStateRunning:           {name: "PROCESS_STATE_RUNNING", parent: TypeProcessState},
	TypeProcessStateUnknown:           {name: "PROCESS_STATE_UNKNOWN", parent: TypeProcessState},
	TypeProcessCommunication:          {name: "PROCESS_COMMUNICATION", parent: TypeEvent},
	TypeProcessCommunicationStdout:    {name: "PROCESS_COMMUNICATION_STDOUT", parent: TypeProcessCommunication},
	TypeProcessCommunicationStderr:    {name: "PROCESS_COMMUNICATION_STDERR", parent: TypeProcessCommunication},
	TypeProcessLog:                    {name: "PROCESS_LOG", parent: TypeEvent},
	TypeProcessLogStdout:              {name: "PROCESS_LOG_STDOUT", parent: TypeProcessLog},
	TypeProcessLogStderr:              {name: "PROCESS_LOG_STDERR", parent: TypeProcessLog},
	TypeRemoteCommunication:           {name: "REMOTE_COMMUNICATION", parent: TypeEvent},
	TypeSupervisorStateChange:         {name: "SUPERVISOR_STATE_CHANGE", parent: TypeEvent},
	TypeSupervisorStateChangeRunning:  {name: "SUPERVISOR_STATE_CHANGE_RUNNING", parent: TypeSupervisorStateChange},
	TypeSupervisorStateChangeStopping: {name: "SUPERVISOR_STATE_CHANGE_STOPPING", parent: TypeSupervisorStateChange},
	TypeTick:                          {name: "TICK", parent: TypeEvent},
	TypeTick5:                         {name: "TICK_5", parent: TypeTick},
	TypeTick60:                        {name: "TICK_60", parent: TypeTick},
	TypeTick3600:                      {name: "TICK_3600", parent: TypeTick},
	TypeProcessGroup:                  {name: "PROCESS_GROUP", parent: TypeEvent},
	TypeProcessGroupAdded:             {name: "PROCESS_GROUP_ADDED", parent: TypeProcessGroup},
	TypeProcessGroupRemoved:           {name: "PROCESS_GROUP_REMOVED", parent: TypeProcessGroup},
	TypeProcess:                       {name: "PROCESS", parent: TypeEvent},
	TypeProcessAdded:                  {name: "PROCESS_ADDED", parent: TypeProcess},
	TypeProcessRemoved:                {name: "PROCESS_REMOVED", parent: TypeProcess},
	TypeProcessEnabled:                {name: "PROCESS_ENABLED", parent: TypeProcess},
	TypeProcessDisabled:               {name: "PROCESS_DISABLED", parent: TypeProcess},
}

// String returns the name that configurations and header lines use.
func (t Type) String() string {
	if t < 0 || int(t) >= len(types) {
		return fmt.Sprintf("Type(%d)", int(t))
	}
	return types[t].name
}

// ParseType returns the type of that name; an unknown name is an error.
func ParseType(name string) (Type, error) {
	for t, row := range types {
		if row.name == name {
			return Type(t), nil
		}
	}
	return TypeEvent, fmt.Errorf("unknown event type %q", name)
}

// Is reports whether t is ancestor or lies below it in the tree.
func (t Type) Is(ancestor Type) bool {
	for t != ancestor {
		if t == TypeEvent {
			return false
		}
		t = types[t].parent
	}
	return true
}

// typeSet is a bit set of event types. There are fewer than 64 types.
type typeSet uint64

// setOf returns the given types with all their descendants.
func setOf(wanted []Type) typeSet {
	var s typeSet
	for t := range types {
		for _, w := range wanted {
			if Type(t).Is(w) {
				s |= 1 << t
			}
		}
	}
	return s
}

func (s typeSet) has(t Type) bool { return s&(1<<t) != 0 }
