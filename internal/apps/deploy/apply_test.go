package deploy

import (
	"strconv"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestEstimateDuration(t *testing.T) {
	for name, tt := range map[string]struct {
		request       rollout.Request
		soaking, want int
	}{
		"nothing starts":  {soaking: 0, want: 0},
		"in turn":         {soaking: 10, want: 10},
		"few nodes":       {soaking: 2, want: 2},
		"parallel":        {request: rollout.Request{Parallel: 4}, soaking: 10, want: 4},
		"all at once":     {request: rollout.Request{IsAllAtOnce: true}, want: 1},
		"new application": {request: rollout.Request{Starts: []string{"shop"}}, want: 1},
	} {
		order := draftOrder{Request: tt.request, preflights: map[string]preflightResult{}}
		order.Soak = time.Minute
		for i := range 10 {
			order.Nodes = append(order.Nodes, strconv.Itoa(i))
			order.preflights[strconv.Itoa(i)] = preflightResult{WillSoak: i < tt.soaking}
		}
		if got := order.estimateDuration(); got != time.Duration(tt.want)*time.Minute {
			t.Errorf("%s: got %v, want %d minutes", name, got, tt.want)
		}
	}
}
