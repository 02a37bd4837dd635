package ops

import (
	"fmt"

	"github.com/supvisors/supvisors/rpc"
)

// A ReportedError is an error other than a fault that a daemon has put into its response, such as the loss of the node
// to which it has forwarded a call. Its text is meant for users.
type ReportedError string

// Error implements error.
func (e ReportedError) Error() string { return string(e) }

// SoleAnswer returns the value or the error in the result of a call of ops.on for one node.
func SoleAnswer(node string, result any) (any, error) {
	var answers []NodeAnswer
	if err := rpc.Assign(&answers, result); err != nil {
		return nil, err
	}
	if len(answers) != 1 {
		return nil, fmt.Errorf("the forwarded call has received %d responses from "+
			"%s instead of one", len(answers), node)
	}
	a := answers[0]
	switch {
	case a.Code != 0:
		return nil, &rpc.Fault{Code: a.Code, Text: a.Error}
	case a.Error != "":
		return nil, ReportedError(node + ": " + a.Error)
	}
	return a.Value, nil
}

// NodeAnswer is the response of one node to a call that ops.on forwarded.
type NodeAnswer struct {
	Node  string `xmlrpc:"node"`
	Value any    `xmlrpc:"value,omitempty"`
	// Code is the RPC fault code, or 0 if the node returned no fault.
	Code int `xmlrpc:"code"`
	// Error explains why the call failed. It is "" if the call succeeded.
	Error string `xmlrpc:"error"`
}
