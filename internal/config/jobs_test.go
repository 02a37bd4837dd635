package config

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// TestJob checks the parsed values of the options for scheduled programs.
func TestJob(t *testing.T) {
	for _, c := range []struct {
		name, options string
		want          process.Job
		// bare is true if the other options keep Supervisor's defaults.
		bare bool
	}{
		{"nothing", "", process.Job{}, true},
		{"no effect by itself", "schedule_timezone=UTC\noverlap=wait\ncatch_up=true\n", process.Job{}, true},
		{"empty", "schedule=\nschedule_timezone=\n", process.Job{}, true},
		{"limit", "time_limit=1.5\n", process.Job{TimeLimit: 1500 * time.Millisecond}, true},
		{"schedule", "schedule=30 3 * * Mon-Sun ; each night\n", process.Job{Schedule: "30 3 * * Mon-Sun"}, false},
		{"all", "schedule=@every 90s\nschedule_timezone=Europe/Paris\noverlap=Replace\ncatch_up=yes\ntime_limit=60\n",
			process.Job{
				Schedule:  "@every 90s",
				Timezone:  "Europe/Paris",
				Overlap:   process.OverlapReplace,
				CatchUp:   true,
				TimeLimit: time.Minute,
			}, false},
		{"by another name", "cron=*/10 * * * * *\n", process.Job{Schedule: "*/10 * * * * *"}, false},
		{"by its number", "schedule=%(process_num)d 3 * * *\n", process.Job{Schedule: "0 3 * * *"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			spec := only(t, mustLoad(t, daemon+program+c.options))
			if !reflect.DeepEqual(spec.Job, c.want) {
				t.Errorf("got  %+v\nwant %+v", spec.Job, c.want)
			}
			if bare := spec.Autostart && spec.Autorestart == process.RestartUnexpected &&
				spec.StartSecs == 1; bare != c.bare {
				t.Errorf("Supervisor's defaults: %v", bare)
			}
			spec = only(t, mustLoad(t, daemon+program+c.options+
				"autostart=true\nautorestart=unexpected\nstartsecs=1\n"))
			if !spec.Autostart || spec.Autorestart != process.RestartUnexpected || spec.StartSecs != 1 {
				t.Error("what is set does not count")
			}
		})
	}
}

func TestJobProblems(t *testing.T) {
	for option, want := range map[string]string{
		"schedule=0 0 30 2 *":            `"0 0 30 2 *" is not a schedule such as 30 3 * * *, @daily or @every 90s: no date matches it`,
		"cron=61 * * * *":                `"61 * * * *" is not a schedule such as 30 3 * * *, @daily or @every 90s: end of range (61) above maximum (59): 61`,
		"schedule_timezone=Mars/Olympus": `"Mars/Olympus" is not a time zone such as Europe/Paris or UTC`,
		"overlap=maybe":                  `"maybe" is not one of skip, wait, replace, allow`,
		"catch_up=maybe":                 `not a valid boolean value: 'maybe'`,
		"time_limit=-1":                  `"-1" is not a duration of at least 0 s, such as 90, 0.5, 10m or 1h`,
	} {
		key, _, _ := strings.Cut(option, "=")
		wrong, _ := problems(t, daemon+program+option+"\n")
		same(t, option, wrong, []string{"4: [program:p] " + key + ": " + want})
	}
}

func TestParallelRunsRefuseOptionsOfOneRun(t *testing.T) {
	const job = daemon + program + "overlap=allow\nschedule=@daily\ntime_limit=5\nstopasgroup=true\n"
	mustLoad(t, job)
	wrong, _ := problems(t, job+"pre_start=x\nkill_tree=true\n")
	if len(wrong) != 1 || !strings.Contains(wrong[0], "overlap=allow does not work with pre_start, kill_tree") {
		t.Errorf("problems: %q", wrong)
	}
}
