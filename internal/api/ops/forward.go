package ops

import (
	"fmt"

	"github.com/supvisors/supvisors/rpc"
)

// SoleAnswer returns the value or the error in the result of a call of ops.on for one node.
func SoleAnswer(node string, result any) (any, error) {
	var answers []struct {
		Value any    `xmlrpc:"value"`
		Code  int    `xmlrpc:"code"`
		Error string `xmlrpc:"error"`
	}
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
		return nil, fmt.Errorf("%s: %s", node, a.Error)
	}
	return a.Value, nil
}
