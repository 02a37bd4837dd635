package enroll

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// ErrUnanswered is wrapped by the error of a Join that the cluster may have carried out. The host can repeat it with
// the same token and the same key.
var ErrUnanswered = errors.New("the cluster has not responded")

const (
	// joinAttemptTimeout limits one join request, and joinRetryPause is the time between two attempts.
	joinAttemptTimeout = 10 * time.Second
	joinRetryPause     = 500 * time.Millisecond
)

// requestAdmission sends a join request, and returns the response.
func requestAdmission(ctx context.Context, t certs.Token, request joinRequest) (a joinResponse, err error) {
	data, err := postJoin(ctx, t, request)
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(data, &a); err != nil {
		return a, fmt.Errorf("%s answers: %w", t.Address, err)
	}
	return a, nil
}

// postJoin sends a join request, and repeats it until it gets a response or ctx ends.
func postJoin(ctx context.Context, t certs.Token, request joinRequest) ([]byte, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	timeout := joinAttemptTimeout
	if request.HasVersions {
		versions, err := json.Marshal(appVersions{Versions: request.Apps.Versions})
		if err != nil {
			return nil, err
		}
		body = append(body, versions...)
		timeout += AppCheckTimeout
	}
	for isRepeated := false; ; isRepeated = true {
		data, err := postWithin(ctx, timeout, t.ClientTLS(), t.Address, JoinPath, body)
		// At first, a closed port suggests a wrong address. After a broken request, it suggests a restart.
		_, isNetworkError := errors.AsType[*net.OpError](err)
		mayRetry := isInterrupted(err) || isRepeated && isNetworkError
		if !mayRetry {
			return data, err
		}
		if !wakeup.Sleep(ctx, joinRetryPause) {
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
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, transit.ErrHandshakeStalled)
}
