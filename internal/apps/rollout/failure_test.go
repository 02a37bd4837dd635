package rollout

import (
	"errors"
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

func TestReportedFailureKeepsItsParts(t *testing.T) {
	var report Report
	report.setError(progress.WithAdvice(errors.New("web is FATAL"), "repair it"))
	var r Rollout
	r.rollBackAfter("n2", report)
	want := progress.Failure{Cause: "n2: web is FATAL", Advice: []string{"repair it"}}
	if got := r.DescribeFailure(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
	forwarded := r
	forwarded.Failure = progress.Failure{}
	if r.compare(&forwarded) <= 0 {
		t.Error("the copy with the parts does not outrank a copy without them")
	}
}

func TestFailureStoredAsText(t *testing.T) {
	const crash = `web is BACKOFF
last output: ImportError
the last lines of web:
|   import redis
| ImportError
the last lines of its alive_check:
| refused
to see more, run: supervisorctl crash web
If the program cannot run twice on one host, because it has a pid file or another fixed port, set max_per_node=1
The spare did not pass its checks, so no serving replica of its program was replaced. To continue without a spare, use --force`
	for text, want := range map[string]progress.Failure{
		crash: {
			Cause:  "web is BACKOFF",
			Output: []string{"  import redis", "ImportError", "[alive_check]", "refused"},
			Advice: []string{"to see more, run: supervisorctl crash web"},
		},
		"prepare: no\nthat node has the output in /a": {Cause: "prepare: no", Advice: []string{"that node has the output in /a"}},
		"a does not run\nb does not run":              {Cause: "a does not run\nb does not run"},
	} {
		r := Rollout{Reason: text}
		if got := r.DescribeFailure(); !reflect.DeepEqual(got, want) {
			t.Errorf("got %#v, want %#v", got, want)
		}
		if note := r.failureNote(); note.Text != text || note.DisplayText() != want.String() {
			t.Errorf("got the note %+v, want the text for scripts, and the parts for terminals", note)
		}
	}
}
