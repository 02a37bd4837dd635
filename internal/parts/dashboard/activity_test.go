package dashboard

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	records "github.com/supvisors/supvisors/internal/history"
)

func TestClassify(t *testing.T) {
	deploy := records.Record{Kind: records.Config, Event: records.EventRolloutEnded, Alarm: config.NotifyRolloutDone}
	for _, tt := range []struct {
		name   string
		record records.Record
		want   string
	}{
		{"deploy", deploy, "deploy"},
		{"copy of a deploy", deploy.CopyForApp(), ""},
		{"memory", records.Record{Kind: records.Process, State: "STOPPING", Event: records.EventMemoryRestart}, "memory"},
		{"text alone", records.Record{Kind: records.Process, State: "STOPPING", Text: "by memory_restart: x"}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			e := recordEntry(&cluster.View{}, &tt.record)
			if got := classify(&e); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
