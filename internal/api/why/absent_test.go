package why_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// absentWorld is a ScriptedCluster in which n3 has a copy of the process "idle".
type absentWorld struct {
	apitest.ScriptedCluster
	absence cluster.DownReason
	info    cluster.ProcessInfo
}

func (w *absentWorld) View() *cluster.View {
	v := w.ScriptedCluster.View()
	v.Instances[2].DownReason = w.absence
	p := &cluster.ProcessView{
		Namespec: process.ParseNamespec("idle"),
		Shown:    w.info.State,
		Infos:    []cluster.ProcessAt{{Identifier: "h3:1", Info: &w.info}},
	}
	v.Applications = []*cluster.ApplicationView{{Name: "idle", Processes: []*cluster.ProcessView{p}}}
	return v
}

func TestWhyOnAbsentNode(t *testing.T) {
	const idleCopy = "[program:idle]\ncommand=cat\nautostart=false\n"
	lost := cluster.DownReason{Kind: cluster.WasLost, Reason: "it does not respond"}
	for _, tt := range []struct {
		name, config string
		absence      cluster.DownReason
		info         cluster.ProcessInfo
		want         string // want is the expected end of the first line.
	}{
		{
			name: "lost with its node", config: idleCopy, absence: lost,
			info: cluster.ProcessInfo{State: process.Fatal, Start: 1, SpawnErrKind: process.SpawnErrNodeLost},
			want: ": its node n3 is lost: it does not respond",
		},
		{
			name: "exited before the loss", config: idleCopy, absence: lost,
			info: cluster.ProcessInfo{State: process.Exited, Start: 1, Stop: 2, How: "exit status 3"},
			want: ": exit status 3, and its node n3 is lost: it does not respond",
		},
		{
			name: "shut down", config: idleCopy, absence: cluster.DownReason{Kind: cluster.WasShutDown},
			info: cluster.ProcessInfo{State: process.Stopped, Start: 1, Stop: 2},
			want: ": its node n3 was shut down",
		},
		{
			name: "unanswered", config: idleCopy,
			info: cluster.ProcessInfo{State: process.Running, Start: 1},
			want: ": its node n3 does not respond, so this is the last known state",
		},
		{
			name: "configured only there", absence: lost,
			info: cluster.ProcessInfo{State: process.Stopped},
			want: "idle is STOPPED: its node n3 is lost: it does not respond",
		},
		{
			name: "never started anywhere", config: idleCopy, absence: cluster.DownReason{Kind: cluster.WasShutDown},
			info: cluster.ProcessInfo{State: process.Stopped},
			want: "no user has started it, and it has autostart=false",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			log, err := history.Open("", history.Limits{}, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(log.Close)
			w := &absentWorld{absence: tt.absence, info: tt.info}
			w.Calls = func(_ string, args []any) (any, error) { // n2 was the Master when n3 was lost.
				causes := []any{}
				if args[0] == "n3" {
					causes = append(causes, rpc.Map{
						{Name: "time", Value: history.FormatTime(time.Now())},
						{Name: "event", Value: string(history.EventNodeLost)},
						{Name: "text", Value: "the record of the loss"},
					})
				}
				return rpc.Map{{Name: "causes", Value: causes}}, nil
			}
			d := apitest.NewDaemon(t, tt.config, func(d *apitest.Daemon) {
				d.Deps.History = log
				apitest.AddCluster(&d.Deps, w, cluster.Config{})
			})
			value, err := d.Call("ops.why", "idle")
			if err != nil {
				t.Fatal(err)
			}
			var reason why.Why
			if err := rpc.Assign(&reason, value); err != nil {
				t.Fatal(err)
			}
			headline, rest, _ := strings.Cut(reason.Text, "\n")
			if reason.State != tt.info.State.String() || !strings.HasSuffix(headline, tt.want) {
				t.Errorf("got %s and %q, want %s and the end %q", reason.State, headline, tt.info.State, tt.want)
			}
			wantsLoss := tt.absence.Kind == cluster.WasLost
			if strings.Contains(rest, "the record of the loss") != wantsLoss {
				t.Errorf("got the causes %q, want the loss among them: %t", rest, wantsLoss)
			}
		})
	}
}
