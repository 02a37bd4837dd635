package client

import (
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/rpc"
)

const newLoginAdvice = "An admin creates another with supervisorctl token create NAME --role ROLE --login; " +
	"on a node, that command works with sudo and needs no login"

// ErrLoginRefused means that a daemon has refused a token without giving a reason.
var ErrLoginRefused = errors.New("the login was refused. Its token may have expired or been revoked. " + newLoginAdvice)

// ExpiredTokenError means that a daemon has refused a token because it has expired. It wraps an *rpc.StatusError.
type ExpiredTokenError struct {
	status *rpc.StatusError
	reason string
}

// Error implements error.
func (e *ExpiredTokenError) Error() string {
	return "the login has expired: " + e.reason + ". " + newLoginAdvice
}

// Unwrap returns the status of the response.
func (e *ExpiredTokenError) Unwrap() error { return e.status }

// readExpiredToken returns an *ExpiredTokenError if a response refuses an expired token, and otherwise nil. The daemon
// gives a reason for no other refusal of a login.
func readExpiredToken(response *http.Response) error {
	reason := response.Header.Get(rpc.ReasonHeader)
	if response.StatusCode != http.StatusUnauthorized || reason == "" {
		return nil
	}
	return &ExpiredTokenError{status: &rpc.StatusError{Code: response.StatusCode, Status: response.Status}, reason: reason}
}
