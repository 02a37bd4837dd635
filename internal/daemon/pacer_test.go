package daemon

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var did []string
		var live uint64
		p := &pacer{
			live: func() uint64 { return live }, percent: usualPercent,
			setPercent: func(n int) int { did = append(did, fmt.Sprint(n)); return 0 }, free: func() { did = append(did, "free") },
		}
		for _, step := range []struct {
			what  string
			times int
			after time.Duration
			mib   uint64
			want  string
		}{
			{"rare collections", 20, time.Second, 2, ""},
			{"a short burst", busyRun - 1, busyGap, 2, ""},
			{"a longer one", 1, busyGap, 2, "400"},
			{"the next ones, with more room", 5, time.Second, 3, ""},
			{"the heap has grown", 1, time.Second, 8, "200"},
			{"a rest", 1, time.Minute, 8, "free 100"},
			{"a large heap", 20, busyGap, 100, ""},
			{"a rest after that", 1, time.Minute, 100, ""},
		} {
			live = step.mib << 20
			for range step.times {
				time.Sleep(step.after)
				p.collected()
			}
			if strings.Join(did, " ") != step.want {
				t.Errorf("%s: got %q, want %q", step.what, did, step.want)
			}
			p.mu.Lock()
			did = nil
			p.mu.Unlock()
		}
	})
}

func TestEachCollectionIsHeardOf(t *testing.T) {
	heard := make(chan struct{}, 1)
	afterCollections(func() {
		select {
		case heard <- struct{}{}:
		default:
		}
	})
	for n, end := 0, time.Now().Add(time.Minute); n < 3; {
		if time.Now().After(end) {
			t.Fatalf("heard of %d collections, want 3", n)
		}
		runtime.GC()
		select {
		case <-heard:
			n++
		default:
		}
	}
	if liveHeap() == 0 {
		t.Error("the size of the heap is unknown")
	}
}

func TestOnlyTheFirstCollectionIsDelayed(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(usualPercent))
	percent := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	runtime.GC() // so that the next one is far away
	if delayFirstCollection(); percent()*minHeap/usualPercent != busyRoom {
		t.Errorf("the launch has GOGC=%d", percent())
	}
	for end := time.Now().Add(time.Minute); percent() != usualPercent; runtime.GC() {
		if time.Now().After(end) {
			t.Fatalf("GOGC stays %d", percent())
		}
	}
}
