package config

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestAppDefaults(t *testing.T) {
	load := func(options string) Group {
		g, _ := loadApps(t, 1, "", map[string]string{"shop": "[program:web]\ncommand=web\n" + options + "\n"}).Group("shop")
		return g
	}
	withoutRetries := process.AppDefaults{StopsTree: true, HasLongStopWait: true}
	for options, want := range map[string]process.AppDefaults{
		"":                                   {StopsTree: true, HasLongStopWait: true, RetriesFatal: true},
		"kill_tree=false":                    {HasLongStopWait: true, RetriesFatal: true},
		"[program-default]\nstopwaitsecs=10": {StopsTree: true, RetriesFatal: true},
		"retry_fatal=0":                      withoutRetries,
		"restart_limit=3/60":                 withoutRetries,
		"autorestart=false":                  withoutRetries,
		"schedule=@daily":                    withoutRetries,
	} {
		g := load(options)
		spec := g.Specs[0]
		if spec.AppDefaults != want || (spec.StopWaitSecs == 30) != want.HasLongStopWait {
			t.Errorf("%q: got %+v and stopwaitsecs=%d, want %+v", options, spec.AppDefaults, spec.StopWaitSecs, want)
		}
		// This is the group as a release without these defaults hands it over.
		saved := encodeAndDecode(t, g)
		old := saved.Specs[0]
		old.StopWaitSecs = 10
		if Fingerprint(old) != Fingerprint(spec) {
			t.Errorf("%q: the defaults change the fingerprint", options)
		}
		saved.RestoreAppDefaults(old)
		if !sameSpec(old, spec) {
			t.Errorf("%q: the restored spec differs from the configured one", options)
		}
	}
}
