package join

import (
	"bytes"
	"path/filepath"
	"testing"
)

func TestRepeatedCommandKeepsItsKey(t *testing.T) {
	h := &host{stateDir: filepath.Join(t.TempDir(), "state"), uid: -1, gid: -1}
	reserve := func(attempt string) ([]byte, func() error) {
		key, discard, err := h.reserveKey(attempt)
		if err != nil {
			t.Fatal(err)
		}
		return key, discard
	}
	first, _ := reserve("join a\n")
	repeated, discard := reserve("join a\n")
	if err := discard(); err != nil || !bytes.Equal(first, repeated) || !h.hasStateFile(requestKeyFile) {
		t.Errorf("the repeated command has lost its key (error: %v)", err)
	}
	other, discard := reserve("join b\n")
	if bytes.Equal(first, other) {
		t.Error("another command has the same key")
	}
	if err := discard(); err != nil || h.hasStateFile(requestKeyFile) {
		t.Errorf("a refused command has left its key behind (error: %v)", err)
	}
}
