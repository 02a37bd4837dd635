package logfile

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
)

func TestLinesStayWholeInSharedPipe(t *testing.T) {
	const names, chunks, linesPerChunk = "abcdefgh", 20, 5
	reader, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	var writers sync.WaitGroup
	for _, name := range names {
		w, err := New(fmt.Sprintf("/dev/fd/%d", pipe.Fd()), 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		chunk := []byte(strings.Repeat(strings.Repeat(string(name), 9999)+"\n", linesPerChunk))
		writers.Go(func() {
			defer w.Close()
			for range chunks {
				if n, err := w.Write(chunk); n != len(chunk) || err != nil {
					t.Errorf("Write returned %d, %v", n, err)
				}
			}
		})
	}
	pipe.Close()
	whole := 0
	for lines := bufio.NewScanner(reader); lines.Scan(); {
		if line := lines.Text(); line != "" && line == strings.Repeat(line[:1], 9999) {
			whole++
		}
	}
	writers.Wait()
	if want := len(names) * chunks * linesPerChunk; whole != want {
		t.Errorf("%d of %d lines are whole", whole, want)
	}
}

func TestWritesEndAtLineEnds(t *testing.T) {
	long := strings.Repeat("x", 2*atomicWriteSize)
	for text, want := range map[string]string{long: long, long + "\nshort\n": long + "\n", "short\n" + long: "short\n"} {
		if got := string(leadingLines([]byte(text))); got != want {
			t.Errorf("the first write of %d bytes has %d, want %d", len(text), len(got), len(want))
		}
	}
}

func TestReopenDuringBlockedWriteLosesNothing(t *testing.T) {
	const size = 4 << 20
	reader, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	w, err := New(fmt.Sprintf("/dev/fd/%d", pipe.Fd()), 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		defer w.Close()
		w.Write(make([]byte, size))
	}()
	if _, err := reader.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if err := w.Reopen(); err != nil {
		t.Fatal(err)
	}
	pipe.Close()
	if rest, err := io.Copy(io.Discard, reader); rest != size-1 {
		t.Errorf("%d of %d bytes have arrived: %v", rest+1, size, err)
	}
}
