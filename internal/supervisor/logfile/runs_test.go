package logfile

import (
	"encoding/hex"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"testing"
	"time"
)

// Three processes take turns in one file, and every thousandth line has no mark.
func TestThinnedMarksKeepTheirAuthors(t *testing.T) {
	const lines, length = 8 * maxMarks, 50
	authorOf := func(line int) Author {
		if line%1000 == 999 {
			return 0
		}
		return AuthorOf(strconv.Itoa(line%3), "stdout")
	}
	m := OpenTimeIndex(t.TempDir(), slog.New(slog.DiscardHandler))
	defer m.Close()
	for line := range lines {
		if at := int64(line * length); authorOf(line) != 0 {
			m.ForLog("/x").Add(Mark{File: 1, Offset: at, End: at + length, Time: time.Now(), Author: authorOf(line)})
		} else {
			m.Flush()
		}
	}
	marks := m.Read("/x")[1]
	if len(marks) > 2*maxMarks {
		t.Fatalf("there are %d marks", len(marks))
	}
	var wrong []int
	for line := 0; line < lines; line += 7 {
		at := int64(line * length)
		mark := &marks[sort.Search(len(marks), func(i int) bool { return marks[i].Offset > at })-1]
		got := mark.Runs().At(at).Author
		// A line may lose its author only together with an unmarked neighbour.
		isBesideGap := got == 0 && (line+3)%1000 < 5
		if mark.Covers(at) && got != authorOf(line) && !isBesideGap {
			wrong = append(wrong, line)
		}
	}
	if len(wrong) > 0 {
		t.Errorf("%d lines have a wrong author or none, first %d", len(wrong), wrong[0])
	}
}

func TestOldestRunsAreDropped(t *testing.T) {
	marks := slices.Repeat([]Mark{{runs: string(make([]byte, maxRunBytes/2))}}, 3)
	if size := limitRuns(marks); size != maxRunBytes || marks[0].runs != "" || marks[1].runs == "" {
		t.Errorf("%d bytes remain, and %d in the oldest mark", size, len(marks[0].runs))
	}
}

func TestRunsFormatIsStable(t *testing.T) {
	const stored = "0000000000000000" + "ffffffffffffffff" + "0000000000000000" + "0000000000000000" +
		"0000000000000000" + "0205000000000000" + "0009000000000000" + "feffffffffffffff" +
		"0000000000000000" + "000001c801020000" + "0000000000000000" + "feffffffffffffff" +
		"0700000000000000" + "1000000000000000" + "0001000000000000" + "0000000000000000"
	mark := Mark{File: 7, Offset: 16, Time: time.UnixMicro(256), Author: 5}
	mark.absorb(Mark{File: 7, Offset: 216, Author: 9})
	data := encodeMarks(nil, []Mark{mark})
	if got := hex.EncodeToString(data); got != stored {
		t.Fatalf("got %s, want %s", got, stored)
	}
	name := filepath.Join(t.TempDir(), "times")
	mustSucceed(t, os.WriteFile(name, append([]byte("/log\n"), data...), 0o600))
	want := Runs{{Offset: 16, Author: 5}, {Offset: 216, Author: 9}}
	if got := readMarks(name, "/log")[0].Runs(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzRuns(f *testing.F) {
	f.Add(encodeRuns(Runs{{Author: 5}, {Offset: 300, Author: 9}}))
	f.Add("\x00\x00\x00")
	f.Fuzz(func(t *testing.T, encoded string) {
		if mark := (Mark{runs: encoded}); len(mark.Runs()) == 0 {
			t.Error("there is no run")
		}
	})
}
