package node

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// TestSamples checks that statistics are sent only to subscribed peers, and only while they are subscribed.
func TestSamples(t *testing.T) {
	members := newCluster(t, 3, sameSecret)
	for _, m := range members {
		m.run(t)
	}
	for _, m := range members {
		await(t, "OPERATION", m, inOperation)
	}
	ctx, stop := context.WithCancel(t.Context())
	heard, onResult := make(chan string, 1000), make(chan struct{})
	go func() {
		defer close(onResult)
		members[0].FollowSamples(ctx, func(header string, body []byte) { heard <- header + string(body) })
	}()
	// The first samples may be published before the subscription is active, so until keeps publishing until a
	// sample arrives.
	until := func(m *member, header string) {
		t.Helper()
		deadline, tick := time.After(time.Minute), time.NewTicker(10*time.Millisecond)
		defer tick.Stop()
		for i := 0; ; i++ {
			m.PublishSample(header, fmt.Appendf(nil, `{"n": %d}`, i))
			select {
			case got := <-heard:
				var n int
				if _, err := fmt.Sscanf(got, header+`{"n": %d}`, &n); err == nil {
					return
				}
			case <-tick.C:
			case <-deadline:
				t.Fatalf("%s was not heard", header)
			}
		}
	}
	until(members[1], "hstats")
	until(members[2], "pstats")
	if members[0].SamplesWanted() {
		t.Error("somebody asks the one that asks")
	}
	stop()
	<-onResult
	wait.Until(t, time.Minute, "the streams end", func() bool {
		return !members[1].SamplesWanted() && !members[2].SamplesWanted()
	})
}

// TestSamplesAreForPeers checks that an unsigned request gets no statistics.
func TestSamplesAreForPeers(t *testing.T) {
	members := newCluster(t, 1, sameSecret)
	members[0].run(t)
	resp, err := http.Get("http://" + members[0].cfg.Core.Self + SamplesPath)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusUnauthorized {
		t.Error(resp.Status)
	}
}
