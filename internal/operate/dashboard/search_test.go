package dashboard

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// found repeats a search until it is complete, and returns the lines, oldest first, and the last batch.
func (d *desk) found(query string) (lines []string, last Found) {
	d.t.Helper()
	for more := ""; !last.End; more = fmt.Sprintf("&file=%s&before=%d", last.File, last.Offset) {
		a := d.do("GET", "/ui/api/log/search?"+query+more, "")
		if a.StatusCode != http.StatusOK {
			d.t.Fatalf("%s: %d %s", query, a.StatusCode, a.Text)
		}
		for text := range strings.Lines(a.Text) {
			last = Found{}
			decode(d.t, []byte(text), &last)
			if last.Error != "" {
				d.t.Fatalf("%s: %s", query, last.Error)
			}
			for _, l := range last.Lines {
				lines = append(lines, l.Text)
			}
		}
	}
	slices.Reverse(lines)
	return lines, last
}

// rotated writes a log and two older files of it, with a line each minute from 10:00 on.
func (d *desk) rotated() (all []string) {
	begin := time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
	for n := 2; n >= 0; n-- {
		var text strings.Builder
		for range 400 {
			line := fmt.Sprintf("%s order %d taken", begin.Format(time.RFC3339), len(all))
			all = append(all, line)
			text.WriteString(line + "\n")
			begin = begin.Add(time.Minute)
		}
		name := strings.TrimSuffix(fmt.Sprintf("logs/out.%d", n), ".0")
		d.sup.Write(name, text.String())
		if err := os.Chtimes(d.sup.Path(name), begin, begin); err != nil {
			d.t.Fatal(err)
		}
	}
	return all
}

func TestSearch(t *testing.T) {
	nodes := newNodes(t, talker)
	here, there := nodes[0], nodes[1]
	if lines, _ := here.found("process=talk&channel=stdout&text=x"); len(lines) != 0 {
		t.Errorf("a log that does not exist yet: %q", lines)
	}
	all := there.rotated()
	const log = "node=n2&process=talk&channel=stdout"
	for query, want := range map[string][]string{
		"text=ORDER+17+": all[17:18],
		"text=order":     all,
		"text=order+%5Cd*7+&regex=1": slices.DeleteFunc(slices.Clone(all), func(s string) bool {
			return !strings.Contains(s, "7 taken")
		}),
		"text=%5Cd":                            nil,
		"since=1772361000":                     all[30:], // 10:30
		"since=1772361000&until=1772362800":    all[30:60],
		"until=1772361000&text=taken":          all[:30],
		"text=order+1111+&since=1772361000.5":  all[1111:1112],
		"text=order+1111+&until=1772361000.25": nil,
	} {
		lines, last := here.found(log + "&" + query)
		if !slices.Equal(lines, want) || last.ByFiles {
			t.Errorf("%s: %d lines, wanted %d: %.300q", query, len(lines), len(want), lines)
		}
	}
	there.sup.Write("logs/out", "without a time\n")
	if lines, last := here.found(log + "&since=1772407800"); !slices.Equal(lines, []string{"without a time"}) ||
		!last.ByFiles { // 23:30, after the older files
		t.Errorf("%d lines, by the times of the files: %v", len(lines), last.ByFiles)
	}
	there.sup.Log.Info("something happened")
	supervisortest.Until(t, "the log of the daemon is there", func() bool {
		lines, _ := here.found("node=n2&channel=main&text=something+happened")
		return len(lines) == 1
	})
	here.refused("/ui/api/log/search?"+log+"&text=(&regex=1", 400, "missing closing ): `(`")
	here.refused("/ui/api/log/search?"+log+"&since=yesterday", 400, "yesterday")
	here.refused("/ui/api/log/search?"+log+"&file=1&before=x", 400, "place in a log")
	here.refused("/ui/api/log/search?node=zz&text=x", 404, "there is no node zz")
	for _, q := range []string{"node=n2&process=talk&channel=stderr", "process=talk&channel=stderr",
		"process=zz&channel=stdout"} {
		var f Found
		if decode(t, []byte(here.do("GET", "/ui/api/log/search?"+q, "").Text), &f); f.Error == "" || f.End {
			t.Errorf("%s: %+v", q, f)
		}
	}
	// Each match has a position at which its context can be read.
	var f Found
	first, _, _ := strings.Cut(here.do("GET", "/ui/api/log/search?"+log+"&text=order+77+", "").Text, "\n")
	decode(t, []byte(first), &f)
	place := url.Values{"file": {f.Lines[0].File}, "limit": {"100"}}
	place.Set("after", fmt.Sprint(f.Lines[0].Offset))
	if c := here.log(log + "&" + place.Encode()); !strings.HasPrefix(c.Text, all[77]+"\n"+all[78]) || !c.Older ||
		!c.Newer || c.Lines[0] != len(all[77])+1 {
		t.Errorf("%+v", c)
	}
	place.Del("after")
	place.Set("before", fmt.Sprint(f.Lines[0].Offset))
	if c := here.log(log + "&" + place.Encode()); !strings.HasSuffix(c.Text, all[76]+"\n") || !c.Older || !c.Newer {
		t.Errorf("%+v", c)
	}
}

// Piece by piece, a log can be read through all its files, in both directions.
func TestReadHistory(t *testing.T) {
	d := newAlone(t, talker)
	whole := strings.Join(d.rotated(), "\n") + "\n"
	const log = "process=talk&channel=stdout&limit=5000"
	text, at := "", d.log(log)
	for text = at.Text; at.Older; text = at.Text + text {
		at = d.log(fmt.Sprintf("%s&file=%s&before=%d", log, at.File, at.From))
	}
	if text != whole {
		t.Errorf("back: %d bytes of %d", len(text), len(whole))
	}
	for text = at.Text; at.Newer; text += at.Text {
		at = d.log(fmt.Sprintf("%s&file=%s&after=%d", log, at.File, at.To))
	}
	if text != whole {
		t.Errorf("and forth: %d bytes of %d", len(text), len(whole))
	}
	if c := d.log(log + "&file=12345&before=100"); c.Text != "" || c.Older {
		t.Errorf("before a file that has gone: %+v", c)
	}
	if c := d.log(log + "&file=12345&after=100"); !strings.HasPrefix(whole, c.Text) || c.Text == "" {
		t.Errorf("after a file that has gone: %+v", c)
	}
}

// A search ends when its client disconnects, locally and remotely, so that two searches cannot block others
// forever.
func TestSearchEnds(t *testing.T) {
	nodes := newNodes(t, talker)
	here, there := nodes[0], nodes[1]
	file, err := os.Create(there.sup.Path("logs/out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(1 << 40); err != nil { // a hole, which would take long to search
		t.Fatal(err)
	}
	searching := func() int {
		var text strings.Builder
		pprof.Lookup("goroutine").WriteTo(&text, 2)
		return strings.Count(text.String(), "dashboard.(*Dashboard).search(")
	}
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	for range maxSearches + 1 {
		go func() {
			r, _ := http.NewRequestWithContext(ctx, "GET",
				here.site+"/ui/api/log/search?node=n2&process=talk&channel=stdout&text=x", nil)
			if resp, err := http.DefaultClient.Do(r); err == nil {
				defer resp.Body.Close()
				bufio.NewReader(resp.Body).ReadString(0) // read until the response ends
			}
		}()
	}
	supervisortest.Until(t, "all search, or wait", func() bool {
		return searching() == maxSearches+1 && len(there.searches) == maxSearches
	})
	leave()
	supervisortest.Until(t, "none searches", func() bool { return searching() == 0 && len(there.searches) == 0 })

	// A client that stays connected receives the progress, and the search ends at its time limit.
	a := here.do("GET", "/ui/api/log/search?node=n2&process=talk&channel=stdout&text=x", "")
	pieces := strings.Split(strings.TrimSpace(a.Text), "\n")
	var last Found
	if err := json.Unmarshal([]byte(pieces[len(pieces)-1]), &last); err != nil || last.End || last.Offset <= 0 ||
		last.Offset >= 1<<40 || len(pieces) < 2 {
		t.Errorf("%d pieces, %+v, %v", len(pieces), last, err)
	}
}
