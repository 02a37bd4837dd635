package peerconn

import (
	"errors"
	"fmt"
	"net/url"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// A RequestError says which request to which node has failed.
type RequestError struct {
	// Node is the nick or the identifier of the peer.
	Node string
	Path string
	Err  error
}

// Error leaves out the URL of a transport error, which would repeat the node and the path.
func (e *RequestError) Error() string {
	return fmt.Sprintf("request %s from %s: %v", e.Path, e.Node, secret.StripURL(e.Err))
}

// Unwrap returns the cause.
func (e *RequestError) Unwrap() error { return e.Err }

// Cause returns the error that a [RequestError] wraps, and any other error unchanged. It suits a report on the state
// of a node, in which the request does not matter.
func Cause(err error) error {
	if failed, ok := errors.AsType[*RequestError](err); ok {
		return failed.Err
	}
	return err
}

// WithoutNode returns the error for a message that names the node itself. The result still says which request failed.
func WithoutNode(err error) error {
	failed, ok := errors.AsType[*RequestError](err)
	if !ok {
		return err
	}
	if _, hasURL := errors.AsType[*url.Error](failed.Err); hasURL {
		return failed.Err
	}
	return fmt.Errorf("request %s: %w", failed.Path, failed.Err)
}
