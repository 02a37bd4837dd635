package config

import (
	"reflect"
	"testing"
)

// TestUnitsEqualSeconds checks that a unit changes nothing in a program, from which stored hashes are computed.
func TestUnitsEqualSeconds(t *testing.T) {
	const head = "[supervisord]\n[program:p]\ncommand=x\n"
	units, _, err := loadText(t, head+"startsecs=2000ms\nstopwaitsecs=2m\ntime_limit=1d\nrlimit_cpu=1m:1h\n", Flags{})
	if err != nil {
		t.Fatal(err)
	}
	bare, _, err := loadText(t, head+"startsecs=2\nstopwaitsecs=120\ntime_limit=86400\nrlimit_cpu=60:3600\n", Flags{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := units.Groups[0].Specs, bare.Groups[0].Specs; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for _, line := range []string{"startsecs=1500ms", "stopwaitsecs=0.5s", "rlimit_cpu=500ms"} {
		if _, _, err := loadText(t, head+line, Flags{}); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}
