package notify

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

func TestReceiverOfApp(t *testing.T) {
	for record, want := range map[history.Record]bool{
		{Kind: history.Process, Name: "shop:web_0", Alarm: config.NotifyFatal}:     true,
		{Kind: history.Process, Name: "shop.mail:mail", Alarm: config.NotifyFatal}: true,
		{Kind: history.Process, Name: "shop2:web_0", Alarm: config.NotifyFatal}:    false,
		{Kind: history.Process, Name: "shop.com:web", Alarm: config.NotifyFatal}:   false,
		{Kind: history.Problem, Name: "shop:web", Alarm: config.NotifyDegraded}:    true,
		{Kind: history.Problem, Alarm: config.NotifyProblem}:                       false,
		{Kind: history.Config, Name: "shop", Alarm: config.NotifyRolloutFailed}:    true,
		{Kind: history.Config, Name: "blog", Alarm: config.NotifyRolloutFailed}:    false,
		{Kind: history.Master, Name: "shop", Alarm: config.NotifyNodeLost}:         false,
	} {
		filter := recordFilter{
			groups:       []string{"shop", "shop.mail"},
			when:         []string{record.Alarm},
			activeAlarms: map[string]string{},
		}
		if got := filter.wants(&record); got != want {
			t.Errorf("%s of %q: got %v, want %v", record.Alarm, record.Name, got, want)
		}
	}
}

func TestCopyReachesOnlyReceiversOfApp(t *testing.T) {
	for _, original := range []history.Record{
		{Kind: history.Config, Name: "shop", Alarm: config.NotifyRolloutFailed},
		{Kind: history.Problem, Name: "shop:web", Alarm: config.NotifyDegraded},
	} {
		record := original.CopyForApp()
		for _, groups := range [][]string{nil, {"shop"}} {
			filter := recordFilter{groups: groups, when: []string{record.Alarm}}
			if got := filter.wants(&record); got != (groups != nil) {
				t.Errorf("%s for the groups %v: got %t", record.Alarm, groups, got)
			}
		}
	}
}
