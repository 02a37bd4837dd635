package history

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func refusedLogin(user, address string) *Record {
	text := "login by " + user + " from " + address
	return &Record{Kind: Refused, User: user, Address: address, Method: "login", Text: text}
}

// newTestCounter returns a counter, and a function that flushes it and returns all its summaries.
func newTestCounter() (*RefusalCounter, func() []Record) {
	var mu sync.Mutex
	var summaries []Record
	c := NewRefusalCounter("login", func(r Record) {
		mu.Lock()
		defer mu.Unlock()
		summaries = append(summaries, r)
	})
	return c, func() []Record {
		c.Flush()
		mu.Lock()
		defer mu.Unlock()
		return summaries
	}
}

func TestRepeatedRefusalsAreCountedInOneRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, summaries := newTestCounter()
		for i := range 1500 {
			if got, want := c.Admit(refusedLogin("token", "10.0.0.7")), i == 0; got != want {
				t.Fatalf("refusal %d: admitted = %v, want %v", i, got, want)
			}
		}
		want := *refusedLogin("token", "10.0.0.7")
		want.Text = "1499 more logins were refused since 2000-01-01T00:00:00Z: 1499 × login by token from 10.0.0.7"
		if got := summaries(); len(got) != 1 || got[0] != want {
			t.Errorf("got %+v, want only %+v", got, want)
		}
	})
}

func TestFloodOfRefusalsMakesFewRecords(t *testing.T) {
	const hours, refusals = 6, 6 * 3600
	for name, refusal := range map[string]func(i int) *Record{
		"one client":     func(int) *Record { return refusedLogin("token", "10.0.0.7") },
		"many names":     func(i int) *Record { return refusedLogin(fmt.Sprint(i, strings.Repeat("x", 999)), "::1") },
		"many addresses": func(i int) *Record { return refusedLogin("ann", fmt.Sprintf("fd00::%x", i)) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, summaries := newTestCounter()
				admitted := 0
				for i := range refusals {
					if c.Admit(refusal(i)) {
						admitted++
					}
					time.Sleep(time.Second)
				}
				c.mu.Lock()
				if got := len(c.tally); got > maxTallied {
					t.Errorf("the counter holds %d texts, want at most %d", got, maxTallied)
				}
				c.mu.Unlock()
				counted := 0
				for _, r := range summaries() {
					n := 0
					fmt.Sscan(r.Text, &n)
					counted += n
					if len(r.Text) > maxText {
						t.Errorf("a summary has %d bytes, want at most %d", len(r.Text), maxText)
					}
				}
				if got := admitted + counted; got != refusals {
					t.Errorf("the records account for %d refusals, want %d", got, refusals)
				}
				if got, most := admitted+len(summaries()), hours*(maxAdmitted+1)+len(summaryDelays); got > most {
					t.Errorf("got %d records, want at most %d", got, most)
				}
			})
		})
	}
}

func TestRefusalsDoNotEvictOtherRecords(t *testing.T) {
	const limit = 64 << 10
	dir := t.TempDir()
	l := open(t, dir, Limits{Bytes: limit, Days: 30})
	l.Add(Record{Kind: Command, Text: "a"})
	l.Add(Record{Kind: Process, Text: "b"})
	for i := range 2000 {
		l.Add(*refusedLogin("ann", "10.0.0.7"))
		if i%20 == 0 {
			written(t, l)
		}
	}
	l.Close()
	l = open(t, dir, Limits{Bytes: limit, Days: 30})
	defer l.Close()
	l.Add(Record{Kind: Command, Text: "c"})
	others := l.Select(Query{Filter: func(r *Record) bool { return r.Kind != Refused }})
	if got, want := texts(others), "1a 2b 2003c"; got != want {
		t.Errorf("got the records %q, want %q", got, want)
	}
	if got := l.Select(Query{Limit: 2})[0]; got.ID != 2002 {
		t.Errorf("got %+v, want the newest refusal, 2002", got)
	}
	entries, _ := os.ReadDir(dir)
	var size int64
	for _, entry := range entries {
		info, _ := entry.Info()
		size += info.Size()
	}
	if size > limit/8 {
		t.Errorf("the files have %d bytes, want at most %d", size, limit/8)
	}
}
