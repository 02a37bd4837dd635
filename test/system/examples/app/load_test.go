package app

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// fetch returns a page and the replica that has served it. If the request fails, page describes the failure.
func fetch(url string) (page, replica string) {
	// On a reused connection, package http would hide a failure by repeating the request.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 30 * time.Second}
	response, err := client.Get(url)
	if err != nil {
		return err.Error(), ""
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err.Error(), ""
	case response.StatusCode != http.StatusOK:
		return response.Status, ""
	}
	return strings.TrimSpace(string(body)), response.Header.Get("X-Replica")
}

// startLoad sends up to 100 requests a second until stop is called. stop returns the different results of fetch, sorted.
func startLoad(t *testing.T, url string) (stop func() []string) {
	const clients, interval = 4, 10 * time.Millisecond
	ctx, cancel := context.WithCancel(t.Context())
	ticks := time.Tick(interval)
	var wg sync.WaitGroup
	var mu sync.Mutex
	counts := map[string]int{}
	for range clients {
		wg.Go(func() {
			for ctx.Err() == nil {
				<-ticks
				page, _ := fetch(url)
				mu.Lock()
				counts[page]++
				mu.Unlock()
			}
		})
	}
	t.Cleanup(wg.Wait)
	return func() []string {
		cancel()
		wg.Wait()
		t.Logf("responses: %v", counts)
		return slices.Sorted(maps.Keys(counts))
	}
}
