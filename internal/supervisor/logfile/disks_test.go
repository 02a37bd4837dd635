package logfile

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// TestDisks checks that writes and opens wait without a thread once a disk has reached its limit of blocked
// threads.
func TestDisks(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		disks := NewDisks()
		open := func(name string) *Writer {
			w, err := disks.Open(Access{UID: -1, GID: -1}, filepath.Join(dir, name), 0, 0)
			if err != nil {
				t.Error(err)
			}
			return w
		}
		one := open("one")
		defer one.Close()
		for range maxThreads {
			one.disk.acquire()
		}
		var done atomic.Int32
		go func() {
			if _, err := one.Write([]byte("x")); err != nil {
				t.Error(err)
			}
			done.Add(1)
		}()
		go func() {
			two := open("two")
			two.Close()
			done.Add(1)
		}()
		synctest.Wait()
		if n := done.Load(); n != 0 {
			t.Errorf("%d did not wait", n)
		}
		for range maxThreads {
			one.disk.release()
		}
		synctest.Wait()
		if n := done.Load(); n != 2 {
			t.Errorf("%d of 2 have gone on", n)
		}
	})
}
