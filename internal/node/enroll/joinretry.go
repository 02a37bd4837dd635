package enroll

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// ErrUnanswered is wrapped by the error of a Join that the cluster may have carried out. The host can repeat it with
// the same token and the same key.
var ErrUnanswered = errors.New("the cluster has not responded")

const (
	// joinAttemptTimeout limits one join request, and joinRetryPause is the time between two attempts.
	joinAttemptTimeout = 10 * time.Second
	joinRetryPause     = 500 * time.Millisecond
)

// postJoin sends a join request, and repeats it until it gets a response or ctx ends.
func postJoin(ctx context.Context, t certs.Token, request joinRequest) ([]byte, error) {
	for isRepeated := false; ; isRepeated = true {
		data, err := postWithin(ctx, joinAttemptTimeout, t.ClientTLS(), t.Address, JoinPath, request)
		// At first, a closed port suggests a wrong address. After a broken request, it suggests a restart.
		_, isNetworkError := errors.AsType[*net.OpError](err)
		mayRetry := isInterrupted(err) || isRepeated && isNetworkError
		if !mayRetry {
			return data, err
		}
		select {
		case <-time.After(joinRetryPause):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ErrUnanswered, err)
		}
	}
}

// isInterrupted reports whether a request has timed out or lost its connection.
func isInterrupted(err error) bool {
	if netErr, ok := errors.AsType[net.Error](err); ok && netErr.Timeout() {
		return true
	}
	return errors.Is(err, context.Canceled) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
