package faults

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestTogether cuts a node off and heals the cut, again and again. The others hear each other all the time, so they must not lose each other, nor start
// anything a second time.
func TestTogether(t *testing.T) {
	t.Parallel()
	n, p := newHub(t, 3)
	w := newWorld(t, 3, p)
	a, b, lonely := w.three()
	w.busy(lonely)
	at := slices.Index(w.nodes, lonely)
	for range 3 {
		w.must(n.set(func(from, to int) line { return line{cut: from == at || to == at} }))
		w.stays(6*time.Second, "the others are together", func() string { return w.apart(a, b) })
		w.must(n.heal(at))
		w.settled()
		if lacks := w.apart(a, b); lacks != "" {
			t.Fatal(lacks)
		}
	}
	w.shut()
}

// apart tells whether one of two nodes has ever lost the other.
func (w *world) apart(a, b *host) string {
	for _, pair := range [][2]*host{{a, b}, {b, a}} {
		if strings.Contains(pair[0].Read("log"), fmt.Sprintf("instance <%s>%s is lost", pair[1].name, pair[1].identifier)) {
			return fmt.Sprintf("%s has lost %s", pair[0].name, pair[1].name)
		}
	}
	return ""
}

// TestAddress gives a host another address, and takes it back. The others follow it there: no node is lost, and no program is started twice.
func TestAddress(t *testing.T) {
	t.Parallel()
	n, p := newHub(t, 3)
	w := newWorld(t, 3, p)
	var list []string
	for _, h := range w.nodes {
		list = append(list, fmt.Sprintf("<%s>%s", h.name, h.identifier))
	}
	for _, h := range w.nodes {
		h.write("conf", strings.Replace(configuration, "port=@ADDRESS@:", "port=*:", 1), p, strings.Join(list, ","))
	}
	_, plain, _ := w.three()
	w.busy(plain)
	before, at := w.programs(w.nodes...), slices.Index(w.nodes, plain)
	for _, to := range []string{"10.0.0.77", plain.address} {
		w.must(n.within(at, "ip", "addr", "flush", "dev", n.spaces[at], "scope", "global"))
		w.must(n.within(at, "ip", "addr", "add", to+"/24", "dev", n.spaces[at]))
		w.until("the node has noticed", func() string {
			if !strings.Contains(plain.Read("log"), "new="+to+":") {
				return "its log does not say so"
			}
			return ""
		})
		w.stays(15*time.Second, "the others have the node", func() string {
			for _, h := range w.nodes {
				if lacks := w.apart(h, plain); lacks != "" {
					return lacks
				}
			}
			return ""
		})
		w.settled()
		if now := w.programs(w.nodes...); !slices.Equal(now, before) {
			t.Errorf("at %s: %v run, before %v", to, now, before)
		}
	}
	w.shut()
}
