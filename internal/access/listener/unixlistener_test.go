package listener

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestSocketIsTended simulates a program that cleans /tmp. The socket is recreated, and the same listener
// serves it.
func TestSocketIsTended(t *testing.T) {
	u := Unix{Path: filepath.Join(t.TempDir(), "s"), Mode: 0o640, UID: -1, GID: -1}
	sockets := NewSockets(nil)
	ln, err := u.Listen(sockets.With(t.Context()), discard())
	if err != nil {
		t.Fatal(err)
	}
	accepted := make(chan error)
	go func() {
		for {
			conn, err := ln.Accept()
			if err == nil {
				err = conn.Close()
			}
			accepted <- err
			if err != nil {
				return
			}
		}
	}()
	serves := func(when string) {
		t.Helper()
		conn, err := net.Dial("unix", u.Path)
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		conn.Close()
		if err := <-accepted; err != nil {
			t.Errorf("%s: %v", when, err)
		}
	}
	serves("at first")
	for range 2 {
		if err := os.Remove(u.Path); err != nil {
			t.Fatal(err)
		}
		sockets.MaintainFiles()
		serves("after its removal")
	}
	if info, err := os.Stat(u.Path); err != nil || info.Mode().Perm() != u.Mode {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}

	old := time.Now().Add(-2 * MaxFileAge)
	if err := os.Chtimes(u.Path, old, old); err != nil {
		t.Fatal(err)
	}
	sockets.MaintainFiles()
	if info, err := os.Stat(u.Path); err != nil || time.Since(info.ModTime()) > MaxFileAge {
		t.Errorf("the file has become old: %v", err)
	}
	serves("once it is young again")

	ln.Close()
	if err := <-accepted; !errors.Is(err, net.ErrClosed) {
		t.Errorf("accept after the end: %v", err)
	}
	if _, err := os.Lstat(u.Path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the socket is left: %v", err)
	}
	if sockets.MaintainFiles(); len(names(t, filepath.Dir(u.Path))) > 0 {
		t.Error("the socket of a closed listener was made")
	}
}

// A frozen socket is not recreated. The next binary inherits the old descriptor and creates a new socket
// itself.
func TestFrozenSocketIsNotTended(t *testing.T) {
	u := Unix{Path: filepath.Join(t.TempDir(), "s"), Mode: 0o700, UID: -1, GID: -1}
	sockets := NewSockets(nil)
	if _, err := u.Listen(sockets.With(t.Context()), discard()); err != nil {
		t.Fatal(err)
	}
	saved, err := sockets.Freeze()
	if err = errors.Join(err, os.Remove(u.Path)); err != nil {
		t.Fatal(err)
	}
	if sockets.MaintainFiles(); len(names(t, filepath.Dir(u.Path))) > 0 {
		t.Error("the socket of a daemon that is going was made")
	}
	next := NewSockets(saved)
	ln, err := u.Listen(next.With(t.Context()), discard())
	if err != nil {
		t.Fatal(err)
	}
	next.Release()
	ln.Close()
}
