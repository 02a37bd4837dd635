package rpc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// These are the values of Fault.Code. The codes below 100 are Supervisor's, and the codes from
// SupvisorsConfError to NotInstalled are those of Supvisors. Forbidden and Busy are specific to this
// implementation.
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
	Success              = 80 // Success is not an error, but a status in the results of group calls.
	AlreadyAdded         = 90
	StillRunning         = 91
	CantReread           = 92

	SupvisorsConfError = 100
	BadSupvisorsState  = 101
	NotManaged         = 102
	Disabled           = 103
	NotApplicable      = 104
	NotInstalled       = 105

	Forbidden = 403 // The caller's role does not permit the call.
	Busy      = 503 // The server's memory limit for requests does not permit the call.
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

// FaultCodes returns the codes that have a name, in ascending order.
func FaultCodes() []int { return slices.Sorted(maps.Keys(faultNames)) }

// FaultName returns the name of a fault code, such as "BAD_NAME". It returns "UNKNOWN" for an unknown code.
func FaultName(code int) string {
	if name, ok := faultNames[code]; ok {
		return name
	}
	return "UNKNOWN"
}

// A Fault is an error that an XML-RPC server returns instead of a result. When a Fault is encoded as a value,
// it becomes the struct that represents a failed call in the results of system.multicall.
type Fault struct {
	Code int    `json:"Code" xmlrpc:"faultCode"`
	Text string `json:"Text" xmlrpc:"faultString"`
}

// NewFault returns a fault whose text has Supervisor's format: the name of the code, followed by ": " and each
// detail. An empty detail still adds the separator.
func NewFault(code int, detail ...string) *Fault {
	text := FaultName(code)
	for _, d := range detail {
		text += ": " + d
	}
	return &Fault{Code: code, Text: text}
}

// Detail returns the text of f without the name of its code, which [NewFault] puts first. It returns the whole text if
// no detail follows that name.
func (f *Fault) Detail() string { return strings.TrimPrefix(f.Text, FaultName(f.Code)+": ") }

// unknownNodeDetail begins the detail of the BAD_NAME fault for a node. An XML-RPC fault has only a code and a
// text, so clients of all releases use these words to distinguish an unknown node from an unknown process. The
// words are part of the protocol.
const unknownNodeDetail = "no node has the name "

// NewUnknownNodeFault returns the BAD_NAME fault for a node that does not exist. A hint may follow the name.
func NewUnknownNodeFault(name string) *Fault { return NewFault(BadName, unknownNodeDetail+name) }

// UnknownNode reports whether f was created by [NewUnknownNodeFault], and returns the name that was passed to
// it.
func (f *Fault) UnknownNode() (name string, ok bool) {
	name, ok = strings.CutPrefix(f.Text, NewUnknownNodeFault("").Text)
	if !ok || f.Code != BadName {
		return "", false
	}
	return name, true
}

// AsFault returns the first [*Fault] in err's chain. If there is none, it returns a FAILED fault with the text
// of err. Servers use it to convert an error of [Table.Call] for the client.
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
