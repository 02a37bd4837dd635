package mcp

import (
	"context"
	"fmt"
	"sync"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	// abandonedActionTimeout is how long an action may continue after its client has stopped waiting for it.
	abandonedActionTimeout = time.Hour

	// progressInterval is the time between two progress notifications of a call.
	progressInterval = 2 * time.Second
)

// actionContext returns the context for an action, which outlives the request by abandonedActionTimeout.
// An action can consist of several calls to the daemon. If it ended with the request, the timeout of a client
// could leave a program stopped in the middle of a restart.
func actionContext(request context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(request))
	stop := context.AfterFunc(request, func() {
		select {
		case <-time.After(abandonedActionTimeout):
			cancel()
		case <-ctx.Done():
		}
	})
	return ctx, func() {
		stop()
		cancel()
	}
}

// reportProgress sends notifications/progress for a call whose client has asked for them, so that the client can
// extend its timeout. The notifications end with ctx, and none is sent after stop has returned.
func reportProgress(ctx context.Context, request *sdk.CallToolRequest) (stop func()) {
	token := request.Params.GetProgressToken()
	if token == nil {
		return func() {}
	}
	done := make(chan struct{})
	var reporter sync.WaitGroup
	reporter.Go(func() {
		ticker := time.NewTicker(progressInterval)
		defer ticker.Stop()
		for elapsed := time.Duration(0); ctx.Err() == nil; elapsed += progressInterval {
			// A failed write ends the session, which cancels ctx.
			_ = request.Session.NotifyProgress(ctx, &sdk.ProgressNotificationParams{
				ProgressToken: token,
				Progress:      elapsed.Seconds(),
				Message:       fmt.Sprintf("%s has been running for %v", request.Params.Name, elapsed),
			})
			select {
			case <-ticker.C:
			case <-ctx.Done():
			case <-done:
				return
			}
		}
	})
	return func() {
		close(done)
		reporter.Wait()
	}
}
