package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestOrderResultKeepsItsKind(t *testing.T) {
	started := fmt.Errorf("start web: %w", process.ErrAlreadyStarted)
	for _, tt := range []struct {
		name        string
		err         error
		typed       bool
		wire        string
		wantStarted bool
	}{
		{name: "success", typed: true, wire: `""`},
		{name: "already started", err: started, typed: true, wantStarted: true,
			wire: `{"text":"start web: already started","kind":"already_started"}`},
		{name: "similar text", err: errors.New("pre_start failed: already started"), typed: true,
			wire: `{"text":"pre_start failed: already started","kind":"other"}`},
		// Earlier releases search for the end of this text, so it must not change.
		{name: "earlier release", err: started, wire: `"start web: already started"`, wantStarted: true},
		{name: "earlier release, other error", err: process.ErrDisabled, wire: `"disabled"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			wire, err := json.Marshal(encodeOrderResult(tt.err, tt.typed))
			if err != nil || string(wire) != tt.wire {
				t.Fatalf("got %s and error %v, want %s", wire, err, tt.wire)
			}
			var refused refusal
			if err := json.Unmarshal(wire, &refused); err != nil {
				t.Fatal(err)
			}
			if got := errors.Is(refused, process.ErrAlreadyStarted); got != tt.wantStarted {
				t.Errorf("already started: got %v, want %v", got, tt.wantStarted)
			}
			if (refused.Text == "") != (tt.err == nil) {
				t.Errorf("got the text %q, want that of %v", refused.Text, tt.err)
			}
		})
	}
}
