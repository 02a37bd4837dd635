package config

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config/ini"
)

func TestResultHandler(t *testing.T) {
	const known = "only supervisor.dispatchers:default_handler and supervisor_stdout:event_handler are built in"
	for _, c := range []struct {
		name, options, want string
		problems, warnings  []string
	}{
		{"none", "", defaultHandler, nil, nil},
		{"default", "result_handler=supervisor.dispatchers:default_handler", defaultHandler, nil, nil},
		{"stdout", "result_handler=supervisor_stdout:event_handler", StdoutHandler, nil, nil},
		{"other", "result_handler=mine:handler", defaultHandler,
			[]string{"s.conf:2: [eventlistener:e] result_handler: mine:handler cannot be resolved within " +
				"[eventlistener:e]: it is Python code, and " + known +
				". With ignore_result_handler=true the default handler is used instead"}, nil},
		{"ignored", "result_handler=mine:handler\nignore_result_handler=true", defaultHandler, nil,
			[]string{"s.conf:2: [eventlistener:e] result_handler: mine:handler is not run: " + known +
				"; the default handler is used instead"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc, err := ini.Parse("s.conf", "[eventlistener:e]\n"+c.options+"\n")
			if err != nil {
				t.Fatal(err)
			}
			l := &loader{doc: doc}
			l.reset()
			var got Listener
			s := l.section("eventlistener:e")
			if s.read(got.options(s)); got.ResultHandler != c.want {
				t.Errorf("got %q", got.ResultHandler)
			}
			lines := func(all []Problem) (lines []string) {
				for _, p := range all {
					lines = append(lines, p.String())
				}
				return lines
			}
			same(t, "problems", lines(l.problems), c.problems)
			same(t, "warnings", lines(l.warnings), c.warnings)
		})
	}
}
