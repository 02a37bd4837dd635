package config

import (
	"bytes"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestOptOutsAreNoChange(t *testing.T) {
	for _, kind := range []string{"replicas=2\n", "shell=true\n"} {
		const program = "[supervisord]\n[program:web]\ncommand=web\n"
		plain := mustLoad(t, program+kind)
		written := mustLoad(t, program+kind+"kill_tree=false\nretry_fatal=0\n")
		if len(Diff(plain, written).Changed) > 0 || !bytes.Equal(HashGroups(plain.Groups), HashGroups(written.Groups)) {
			t.Errorf("%q: the options count as a change", kind)
		}
		none, both := process.OptOuts{}, process.OptOuts{KeepsTree: true, StaysFatal: true}
		for name, tt := range map[string]struct {
			active, configured Group
			current, want      process.OptOuts
		}{
			"added":           {plain.Groups[0], written.Groups[0], none, both},
			"removed":         {written.Groups[0], plain.Groups[0], both, none},
			"section changed": {written.Groups[0], mustLoad(t, program+kind+"startsecs=7\n").Groups[0], both, both},
			"section removed": {written.Groups[0], Group{}, both, both},
		} {
			if got := tt.active.UpdatedOptOuts(tt.active.Specs[0], tt.current, tt.configured); got != tt.want {
				t.Errorf("%q, %s: got %+v, want %+v", kind, name, got, tt.want)
			}
		}
	}
}
