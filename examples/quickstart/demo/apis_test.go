package main

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBusyPortIsReplaced(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	dir, busy := t.TempDir(), "port="+other.Addr().String()+"\n"
	err = errors.Join(os.Mkdir(filepath.Join(dir, "run"), 0o755), os.Mkdir(filepath.Join(dir, "etc"), 0o755),
		os.WriteFile(filepath.Join(dir, "etc", "apis.conf"), []byte(strings.Repeat(busy, 3)), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	apis, err := configureAPIs(dir)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.ReplaceAll(apis.gateway+"\n"+apis.device+"\n"+apis.agent+"\n", "http://", "port=")
	got, err := os.ReadFile(filepath.Join(dir, "run", "apis.conf"))
	if err != nil || string(got) != want || strings.Contains(want, busy) {
		t.Errorf("got %q and the error %v, want the printed ports %q, without %q", got, err, want, busy)
	}
}
