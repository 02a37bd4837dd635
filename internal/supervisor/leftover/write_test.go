package leftover

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
)

// holdWriter delays all writes until resume is called, as a hanging disk does.
func holdWriter(f *File) (resume func()) {
	f.isWriting = true
	return f.run
}

func TestBacklogIsBoundedAndLosesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	resume := holdWriter(f)
	const count = 3000
	for i := range count {
		f.SetPostStopDue("g:p"+strconv.Itoa(i), true)
	}
	if len(f.pending) > slack {
		t.Errorf("%d bytes wait for the disk, want at most %d", len(f.pending), slack)
	}
	resume()
	if next, _ := open(t, path); len(next.postStops) != count {
		t.Errorf("the next daemon finds %d records, want %d", len(next.postStops), count)
	}
}

func TestCloseLetsSlowWriteFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "children")
		f, _ := open(t, path)
		resume := holdWriter(f)
		f.SetPostStopDue("g:p", true)
		f.Close()
		synctest.Wait()
		resume()
		if next, _ := open(t, path); !next.IsPostStopDue("g:p") {
			t.Error("the record that was pending at Close is lost, want it in the file")
		}
	})
}

func TestRewriteClosesReplacedFile(t *testing.T) {
	f, _ := open(t, filepath.Join(t.TempDir(), "children"))
	defer f.Close()
	replaced := f.file
	if _, err := f.rewrite(f.snapshot()); err != nil {
		t.Fatal(err)
	}
	if err := replaced.Close(); !errors.Is(err, os.ErrClosed) {
		t.Errorf("closing the replaced file again returns %v, want %v", err, os.ErrClosed)
	}
}
