package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// stateMeanings explains the states through which a cluster starts.
var stateMeanings = map[string]string{
	"SYNCHRONIZATION": "the nodes find each other",
	"ELECTION":        "they choose a Master",
	"DISTRIBUTION":    "the Master starts my_movies as rules.xml says",
	"OPERATION":       "the Master watches the nodes and their programs",
}

// formCluster starts the nodes, and prints the states of the cluster until every node is in OPERATION. It fails if a
// node exits or a minute passes.
func formCluster(ctx context.Context, nodes []*demoNode, observer *demoNode) error {
	started := time.Now()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for _, n := range nodes {
		go func() {
			select {
			case <-n.exited:
				fail(fmt.Errorf("%s has ended: its log is %s", n.name, n.logFile))
			case <-ctx.Done():
			}
		}()
	}
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := startObserved(limited, nodes, observer); err != nil {
		return err
	}
	for _, n := range nodes {
		if err := n.awaitState(limited, "OPERATION"); err != nil {
			return err
		}
	}
	fmt.Printf("three nodes are in OPERATION after %.1f s\n\n", time.Since(started).Seconds())
	return nil
}

// startObserved starts the observer, subscribes to its events, and only then starts the other nodes. Polling would
// miss a state that lasts for milliseconds.
func startObserved(ctx context.Context, nodes []*demoNode, observer *demoNode) error {
	if err := observer.start(); err != nil {
		return err
	}
	if err := observer.awaitState(ctx, "SYNCHRONIZATION"); err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, withLogin(observer.url)+"/events?type=state", nil)
	if err != nil {
		return err
	}
	events, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer events.Body.Close()
	for _, n := range nodes {
		if n == observer {
			continue
		}
		if err := n.start(); err != nil {
			return err
		}
	}
	return printStates(bufio.NewScanner(events.Body))
}

// printStates prints SYNCHRONIZATION, and then each new state in a stream of server-sent events, up to OPERATION.
func printStates(lines *bufio.Scanner) error {
	state := "SYNCHRONIZATION"
	printState(state)
	for state != "OPERATION" && lines.Scan() {
		data, isData := strings.CutPrefix(lines.Text(), "data:")
		if !isData {
			continue
		}
		var event struct {
			State string `json:"fsm_statename"`
		}
		if err := json.Unmarshal([]byte(data), &event); err != nil {
			return fmt.Errorf("read an event: %w", err)
		}
		if event.State != state {
			state = event.State
			printState(state)
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("wait for the end of %s: %w", state, err)
	}
	return nil
}

func printState(state string) { fmt.Printf("  %-16s %s\n", state, stateMeanings[state]) }

// awaitState polls until the node reports the given state of the cluster.
func (n *demoNode) awaitState(ctx context.Context, state string) error {
	for {
		if s, err := n.client.GetSupvisorsState(ctx); err == nil && s.StateName == state {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait until %s is in %s: %w", n.name, state, context.Cause(ctx))
		case <-time.After(50 * time.Millisecond):
		}
	}
}
