package node

import (
	"encoding/json"
	"errors"

	"github.com/supvisors/supvisors/internal/process"
)

// typedRefusalsParam is the query parameter by which the sender of a list of orders asks for refusals as objects.
// Earlier releases neither send nor know it: they exchange the text alone.
const typedRefusalsParam = "typed"

// refusal is the error that explains why a peer did not execute an order.
type refusal struct {
	Text string      `json:"text"`
	Kind refusalKind `json:"kind"`
}

// refusalKind classifies a refusal. The values are sent to peers, so they must not change.
type refusalKind string

const (
	refusedAlreadyStarted refusalKind = "already_started"
	refusedOther          refusalKind = "other"
)

func (r refusal) Error() string { return r.Text }

// Is lets errors.Is match process.ErrAlreadyStarted if that was the error on the peer.
func (r refusal) Is(target error) bool {
	return r.Kind == refusedAlreadyStarted && target == process.ErrAlreadyStarted
}

// encodeOrderResult returns the JSON value that reports the result of one order: "" for success, else the refusal.
func encodeOrderResult(err error, typed bool) any {
	switch {
	case err == nil:
		return ""
	case !typed:
		return err.Error()
	case errors.Is(err, process.ErrAlreadyStarted):
		return refusal{Text: err.Error(), Kind: refusedAlreadyStarted}
	}
	return refusal{Text: err.Error(), Kind: refusedOther}
}

// UnmarshalJSON decodes a value of encodeOrderResult. Success leaves Text empty.
func (r *refusal) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) == nil {
		*r = legacyRefusal(text)
		return nil
	}
	type plain refusal
	return json.Unmarshal(data, (*plain)(r))
}
