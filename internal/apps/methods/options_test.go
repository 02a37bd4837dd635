package methods

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

func TestRolloutOptionsTellDefaultsFromChoices(t *testing.T) {
	method := rpc.Method{Params: param.Options(rolloutMembers(DefaultSoak)...)}
	for _, tt := range []struct {
		given rpc.Member
		want  RolloutOptions
	}{
		{rpc.Member{Name: "parallel", Value: 1}, RolloutOptions{Parallel: 1, HasParallel: true, Soak: 10 * time.Second}},
		{rpc.Member{Name: "soak", Value: 0}, RolloutOptions{Parallel: 1, HasSoak: true}},
	} {
		args, err := method.Bind(rpc.Map{{Name: "first", Value: ""}, {Name: "without_missing", Value: false}, tt.given})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := parseRolloutOptions(args, DefaultSoak); got != tt.want || err != nil {
			t.Errorf("%v: got %+v, %v; want %+v", tt.given, got, err, tt.want)
		}
	}
}
