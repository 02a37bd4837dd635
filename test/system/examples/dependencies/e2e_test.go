package dependencies

import (
	"regexp"
	"testing"
	"time"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example, and checks that each program starts as soon as its dependencies allow.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/dependencies")
	s.Play(t, "Start")
	log := s.Read("run/supervisord.log")
	when := func(what string) time.Time {
		line := regexp.MustCompile(`(?m)^(\S+ \S+),(\d+) INFO ` + what).FindStringSubmatch(log)
		if line == nil {
			t.Fatalf("the log has no %q", what)
		}
		at, err := time.Parse("2006-01-02 15:04:05.000", line[1]+"."+line[2])
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	all := when("success: front").Sub(when("spawned: 'db'"))
	for _, step := range [][2]string{
		{"success: db", "spawned: 'migrate'"},
		{"exited: migrate", "spawned: 'api'"},
		{"success: api", "spawned: 'front'"},
	} {
		if idle := when(step[1]).Sub(when(step[0])); idle > all/10 {
			t.Errorf("%s comes %v after %s, of %v for all", step[1], idle, step[0], all)
		}
	}
	s.Play(t, "Restart the API")
	s.Play(t, "Stop")
	s.End(t)
}
