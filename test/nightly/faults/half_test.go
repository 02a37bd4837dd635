package faults

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestHalfReachable has gossip see a node that nobody can hear: a firewall lets the request for its changes not through. The others do without
// it: they have a Master and repair what the loss of one costs. When it is heard, it takes part.
func TestHalfReachable(t *testing.T) {
	t.Parallel()
	n, p := newHub(t, 4)
	w := newWorld(t, 4, p)
	half, rest := w.nodes[3], w.nodes[:3]
	w.boot(w.nodes...)
	w.settled()
	w.must(n.set(func(_, to int) line {
		if to == 3 {
			return line{refused: "GET /cluster/events"}
		}
		return line{}
	}))
	w.kill(half)
	w.boot(half)
	w.settled(rest...)
	for i, h := range rest {
		w.must(h.startJob(i))
	}
	w.settled(rest...)
	first, _ := w.restless(rest...)
	at := slices.IndexFunc(rest, func(h *host) bool { return h.identifier == first.master })
	old := rest[at]
	rest = slices.Delete(slices.Clone(rest), at, at+1)
	began := time.Now()
	w.kill(old)
	w.settled(rest...)
	t.Logf("the loss of the Master is repaired after %s", time.Since(began))
	// The repair can end before the first request to the unreachable node has failed.
	w.until("the other nodes log why "+half.name+" takes no part", func() string {
		for _, h := range rest {
			if !strings.Contains(h.Read("log"), "event stream cannot be opened node="+half.identifier) {
				return h.name + " has not logged it"
			}
		}
		return ""
	})
	if up := w.programs(half); len(up) > 0 {
		t.Errorf("who is not heard runs %v", up)
	}
	began = time.Now()
	w.must(n.heal(3))
	w.boot(old)
	w.settled()
	t.Logf("all are settled %s after healing", time.Since(began))
	w.shut()
}

// TestSilent has the stream of a node that takes part break for good, though gossip still sees it. The others repair the loss of the Master without it.
func TestSilent(t *testing.T) {
	t.Parallel()
	n, p := newHub(t, 4)
	w := newWorld(t, 4, p)
	w.boot(w.nodes...)
	w.settled()
	first, _ := w.restless(w.nodes...)
	rest := slices.Clone(w.nodes[:3])
	at := slices.IndexFunc(rest, func(h *host) bool { return h.identifier == first.master })
	old := rest[at]
	rest = slices.Delete(rest, at, at+1)
	w.must(n.set(func(from, to int) line {
		switch {
		case to == 3:
			return line{refused: "GET /cluster/events"}
		case from == 3:
			return line{refused: `{"seq":`}
		}
		return line{}
	}))
	began := time.Now()
	w.kill(old)
	w.until("the loss of the Master is repaired", func() string {
		up := w.programs(w.nodes...)
		for _, h := range rest {
			if s := h.state(); s != "OPERATION" || len(up) != 2 {
				return fmt.Sprintf("%s is in %s, %v are up", h.name, s, up)
			}
		}
		return ""
	})
	t.Logf("the loss of the Master is repaired after %s", time.Since(began))
	w.must(n.heal(3))
	w.boot(old)
	w.settled()
	w.shut()
}

// TestClone starts a copy of a host: the same name and port at another address. It takes no part, and the cluster goes on as it is.
func TestClone(t *testing.T) {
	t.Parallel()
	_, p := newHub(t, 4)
	w := newWorld(t, 4, p)
	name, err := os.Hostname()
	w.must(err)
	join := "join=" + net.JoinHostPort(w.nodes[1].address, w.nodes[1].Port) // who has no list is called by the name of its host
	clone, twin := w.nodes[0], w.nodes[3]                                   // the later one counts where nodes are looked up
	clone.Port = twin.Port
	for _, h := range w.nodes {
		h.write("conf", strings.Replace(configuration, "supvisors_list=@LIST@", join, 1), p, "")
		h.identifier = net.JoinHostPort(name, h.Port)
	}
	rest := w.nodes[1:]
	w.boot(rest...)
	w.settled()
	for i, h := range rest {
		w.must(h.startJob(i))
	}
	w.settled()
	before := w.programs(rest...)
	w.boot(clone)
	clone.live = false // it is to take no part
	w.until("the clone tells both addresses", func() string {
		if log := clone.Read("log"); !slices.ContainsFunc(strings.Split(log, "\n"), func(line string) bool {
			return strings.Contains(line, clone.address+":") && strings.Contains(line, twin.address+":")
		}) {
			return "its log does not have them in one line"
		}
		return ""
	})
	w.stays(10*time.Second, "the cluster is as it was", func() string {
		if up := w.programs(clone); len(up) > 0 {
			return fmt.Sprintf("the clone runs %v", up)
		}
		if now := w.programs(rest...); !slices.Equal(now, before) {
			return fmt.Sprintf("it runs %v, before %v", now, before)
		}
		_, lacks := w.restless(rest...)
		return lacks
	})
	w.must(clone.Cmd.Process.Kill())
	clone.end()
	w.settled()
	w.shut()
}
