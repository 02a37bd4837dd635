package rpc

import (
	"errors"
	"fmt"
	"strings"
)

// The fault codes of Supervisor, from SupvisorsConfError on those that Supvisors adds, and two of our own.
const (
	UnknownMethod        = 1
	IncorrectParameters  = 2
	BadArguments         = 3
	SignatureUnsupported = 4
	ShutdownState        = 6
	BadName              = 10
	BadSignal            = 11
	NoFile               = 20
	NotExecutable        = 21
	Failed               = 30
	AbnormalTermination  = 40
	SpawnError           = 50
	AlreadyStarted       = 60
	NotRunning           = 70
	Success              = 80 // no fault: the status of a process in the results of group calls
	AlreadyAdded         = 90
	StillRunning         = 91
	CantReread           = 92

	SupvisorsConfError = 100
	BadSupvisorsState  = 101
	NotManaged         = 102
	Disabled           = 103
	NotApplicable      = 104
	NotInstalled       = 105

	Forbidden = 403 // ours: the caller may only look
	Busy      = 503 // ours: the requests in progress hold all the memory that they may
)

var faultNames = map[int]string{
	UnknownMethod:        "UNKNOWN_METHOD",
	IncorrectParameters:  "INCORRECT_PARAMETERS",
	BadArguments:         "BAD_ARGUMENTS",
	SignatureUnsupported: "SIGNATURE_UNSUPPORTED",
	ShutdownState:        "SHUTDOWN_STATE",
	BadName:              "BAD_NAME",
	BadSignal:            "BAD_SIGNAL",
	NoFile:               "NO_FILE",
	NotExecutable:        "NOT_EXECUTABLE",
	Failed:               "FAILED",
	AbnormalTermination:  "ABNORMAL_TERMINATION",
	SpawnError:           "SPAWN_ERROR",
	AlreadyStarted:       "ALREADY_STARTED",
	NotRunning:           "NOT_RUNNING",
	Success:              "SUCCESS",
	AlreadyAdded:         "ALREADY_ADDED",
	StillRunning:         "STILL_RUNNING",
	CantReread:           "CANT_REREAD",
	SupvisorsConfError:   "SUPVISORS_CONF_ERROR",
	BadSupvisorsState:    "BAD_SUPVISORS_STATE",
	NotManaged:           "NOT_MANAGED",
	Disabled:             "DISABLED",
	NotApplicable:        "NOT_APPLICABLE",
	NotInstalled:         "NOT_INSTALLED",
	Forbidden:            "FORBIDDEN",
	Busy:                 "BUSY",
}

// FaultName returns Supervisor's name of a fault code, "UNKNOWN" for a code that has none.
func FaultName(code int) string {
	if name, ok := faultNames[code]; ok {
		return name
	}
	return "UNKNOWN"
}

// Fault is the error that a server answers instead of a value. Encoded as a value, it is the struct that stands for a
// failed call among the results of system.multicall.
type Fault struct {
	Code int    `json:"Code" xmlrpc:"faultCode"`
	Text string `json:"Text" xmlrpc:"faultString"`
}

// NewFault returns a fault with Supervisor's text: the name of the code, and ": detail" when a detail is given, even an
// empty one.
func NewFault(code int, detail ...string) *Fault {
	text := FaultName(code)
	for _, d := range detail {
		text += ": " + d
	}
	return &Fault{Code: code, Text: text}
}

// unknownNodeDetail begins the detail of the BAD_NAME fault for a node. XML-RPC gives a fault only a code and a text,
// and clients of all releases tell nodes from processes by these words. They are part of the protocol.
const unknownNodeDetail = "no node has the name "

// NewUnknownNodeFault returns the BAD_NAME fault for a node that does not exist. A hint may follow the name.
func NewUnknownNodeFault(name string) *Fault { return NewFault(BadName, unknownNodeDetail+name) }

// UnknownNode reports whether f is a fault of NewUnknownNodeFault, and returns the argument of that call.
func (f *Fault) UnknownNode() (name string, ok bool) {
	name, ok = strings.CutPrefix(f.Text, NewUnknownNodeFault("").Text)
	if !ok || f.Code != BadName {
		return "", false
	}
	return name, true
}

// AsFault returns the fault in err's chain; any other error becomes a FAILED fault that tells it. It is what every door
// answers for the error of Table.Call.
func AsFault(err error) *Fault {
	var f *Fault
	if errors.As(err, &f) {
		return f
	}
	return NewFault(Failed, err.Error())
}

// Error implements error.
func (f *Fault) Error() string {
	return fmt.Sprintf("fault %d: %s", f.Code, f.Text)
}
