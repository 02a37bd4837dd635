package deploy

import (
	"context"
	"io"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestChooseRelay(t *testing.T) {
	nodes := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	for _, test := range []struct{ codeNodes, want []string }{
		{want: []string{"", "", "", "a", "a", "c", "c", "d"}},
		{codeNodes: []string{"h", "g", "f"}, want: []string{"", "", "", "", "", "h", "", ""}},
	} {
		var got []string
		for _, node := range nodes {
			got = append(got, chooseRelay(rollout.Request{Source: "b", Nodes: nodes, CodeNodes: test.codeNodes}, node))
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("with the code on %v, the relays are %q, want %q", test.codeNodes, got, test.want)
		}
	}
}

func TestAwaitRelay(t *testing.T) {
	const eventTime = 10 * time.Second
	for event, wantWait := range map[string]time.Duration{
		"finishes":       eventTime,
		"fails":          eventTime,
		"freezes":        eventTime + peerTimeout,
		"never ends":     maxRelayWait,
		"never begins":   relayStartWait,
		"is unreachable": 0,
	} {
		synctest.Test(t, func(t *testing.T) {
			id, begin := contentID{subject: rollout.NewSubject(rollout.App, "shop"), sum: "new"}, time.Now()
			link := &testLink{}
			end := link.arrivals.begin(id.subject, rollout.Version{Sum: "earlier"})
			if event != "never begins" {
				end = link.arrivals.begin(id.subject, rollout.Version{Sum: id.sum})
			}
			request := func(ctx context.Context, method, node, path string, body []byte) (io.ReadCloser, error) {
				switch {
				case event == "is unreachable":
					return nil, syscall.ECONNREFUSED
				case time.Since(begin) < eventTime:
				case event == "finishes":
					link.content = []byte("archive")
					end(nil)
				case event == "fails":
					end(errWrongSum)
				case event == "freezes":
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return link.request(ctx, method, node, path, body)
			}
			hasIt := contentClient{request: request}.awaitRelay(t.Context(), "n1", id)
			if wait := time.Since(begin).Truncate(time.Second); hasIt != (event == "finishes") || wait != wantWait {
				t.Errorf("the relay %s: got %v after %v, want a wait of %v", event, hasIt, wait, wantWait)
			}
		})
	}
}
