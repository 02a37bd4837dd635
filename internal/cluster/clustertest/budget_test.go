package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// budgetLab is a replicaLab with one program, whose replica k runs on the node k%3+1.
type budgetLab struct {
	*replicaLab
	web *programModel
	// isUnattended applies to all batches.
	isUnattended bool
}

func newBudgetLab(t *testing.T, o process.ReplicaOptions) *budgetLab {
	l := &budgetLab{replicaLab: newReplicaLab(t)}
	l.web = l.add("shop:web", o)
	l.boot()
	return l
}

// claim makes a node ask for a batch of all its replicas.
func (l *budgetLab) claim(nick string, isAfterFailure bool) {
	n := l.w.Node(nick)
	wish := cluster.LocalBatchWanted{ID: 1, IsAfterFailure: isAfterFailure, IsUnattended: l.isUnattended}
	for _, ch := range n.copiesOf(l.web.name) {
		wish.Replicas = append(wish.Replicas, ch.info.Namespec())
	}
	n.step(wish)
	l.w.Run(time.Second)
}

func (l *budgetLab) wantAnswer(nick, want string) {
	l.t.Helper()
	answer := l.w.Node(nick).core.View().Batches[1]
	got := strings.ReplaceAll(fmt.Sprint(answer.Granted, " ", answer.Reason, answer.Refusal), "shop:", "")
	if !strings.Contains(got, want) {
		l.t.Errorf("%s got the answer %q, want %q", nick, got, want)
	}
}

func (l *budgetLab) edit(index int, change func(*cluster.ProcessInfo)) {
	r := l.view(l.web).Replicas[index]
	n := l.w.Node(r.Nick)
	ch := n.findConfigured(r.Name)
	change(&ch.info)
	n.reportChild(ch)
	l.w.Run(time.Second)
}

func markExited(info *cluster.ProcessInfo)    { info.State = process.Exited }
func markUnhealthy(info *cluster.ProcessInfo) { info.Unhealthy = "no answer" }

func TestBudgetChoosesBatches(t *testing.T) {
	type options = process.ReplicaOptions
	const usedUp, last = "is used up", "the last replica that serves"
	tests := map[string]struct {
		options         options
		plan            cluster.ReplicaPlan
		down, unhealthy []int
		isAfterFailure  bool
		isUnattended    bool
		// want holds the answers for n1, n2 and n3, which ask in this order.
		want []string
	}{
		"at least one":    {options: options{Count: 6}, want: []string{"[web_0]", usedUp}},
		"a tenth":         {options: options{Count: 20}, want: []string{"[web_0 web_3]", usedUp}},
		"max_unavailable": {options: options{Count: 6, MaxUnavailable: 3}, want: []string{"[web_0 web_3]", "[web_1]", usedUp}},
		"on all nodes":    {options: options{IsOnAllNodes: true}, want: []string{"[web]", usedUp}},
		"sole replica":    {options: options{Count: 1}, want: []string{"[web_0]"}},
		"last of several": {options: options{Count: 2, MaxUnavailable: 5}, want: []string{"[web_0]", last}},
		"pending":         {options: options{Count: 5, MaxPerNode: 1}, want: []string{"[web_0]"}},
		"down elsewhere":  {options: options{Count: 6, MaxUnavailable: 2}, down: []int{1, 2}, want: []string{"[web_0]"}},
		"down first":      {options: options{Count: 9}, down: []int{3, 6, 7}, want: []string{"[web_3 web_6]", "[web_7]"}},
		"unhealthy next":  {options: options{Count: 9}, unhealthy: []int{3, 6}, want: []string{"[web_3]"}},
		"all unhealthy":   {options: options{Count: 2}, unhealthy: []int{0, 1}, want: []string{"[web_0]", usedUp}},
		"last healthy":    {options: options{Count: 2}, unhealthy: []int{1}, want: []string{last, "[web_1]"}},
		"after a failure": {options: options{Count: 6}, isAfterFailure: true, want: []string{"replacement has failed"}},
		"unattended":      {options: options{Count: 3}, isUnattended: true, want: []string{"[web_0]", usedUp}},
		"unattended, one broken": {
			options: options{Count: 3}, isUnattended: true, unhealthy: []int{1},
			want: []string{"keeps running", "[web_1]"},
		},
		"unattended, room left": {
			options: options{Count: 6, MaxUnavailable: 2}, isUnattended: true, down: []int{1},
			want: []string{"[web_0]"},
		},
		"parallel": {
			options: options{Count: 6}, plan: cluster.ReplicaPlan{Parallel: 2},
			want: []string{"[web_0]", "[web_1]", usedUp},
		},
		"forced": {
			options: options{Count: 4}, plan: cluster.ReplicaPlan{IsForced: true}, isAfterFailure: true,
			want: []string{"[web_0 web_3]", "[web_1]", "[web_2]"},
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			l := newBudgetLab(t, tt.options)
			l.isUnattended = tt.isUnattended
			tt.plan.Program = l.web.name
			tt.plan.Options = tt.options
			for _, n := range l.w.nodes {
				n.step(cluster.LocalReplicaPlans{Plans: []cluster.ReplicaPlan{tt.plan}})
			}
			for _, index := range tt.down {
				l.edit(index, markExited)
			}
			for _, index := range tt.unhealthy {
				l.edit(index, markUnhealthy)
			}
			for i, want := range tt.want {
				l.claim(l.w.nodes[i].label, tt.isAfterFailure)
				l.wantAnswer(l.w.nodes[i].label, want)
			}
		})
	}
}

// hang gives all replicas a health check, which times out for those with the given numbers.
func (l *budgetLab) hang(indexes ...int) {
	const timeout = 3 * time.Second
	for i, r := range l.view(l.web).Replicas {
		l.edit(i, func(info *cluster.ProcessInfo) { info.Replica.CheckTimeout = timeout })
		ch := l.w.Node(r.Nick).findConfigured(r.Name)
		ch.checkFailure, ch.checkTime = "", 0
		if slices.Contains(indexes, i) {
			ch.checkFailure, ch.checkTime = "no answer", timeout
		}
	}
}

func TestBudgetChecksBeforeGrant(t *testing.T) {
	tests := map[string]struct {
		count int
		hung  []int
		want  string
	}{
		"all serve":       {count: 2, want: "[web_1]"},
		"another serves":  {count: 3, hung: []int{0}, want: "[web_1]"},
		"the others hang": {count: 3, hung: []int{0, 2}, want: "web_0 on n1 has not passed its health check"},
		"all hang":        {count: 3, hung: []int{0, 1, 2}, want: "[web_1]"},
		"hung first":      {count: 6, hung: []int{4}, want: "[web_4]"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			l := newBudgetLab(t, process.ReplicaOptions{Count: tt.count})
			l.hang(tt.hung...)
			l.claim("n2", false)
			l.w.Run(3 * time.Second)
			l.wantAnswer("n2", tt.want)
		})
	}
}

func TestBudgetDoesNotCountUnansweredCheck(t *testing.T) {
	for count, want := range map[int]string{2: "[]", 3: "[web_0]"} {
		l := newBudgetLab(t, process.ReplicaOptions{Count: count})
		l.hang()
		l.w.Node("n2").copiesOf(l.web.name)[0].checkTime = time.Minute
		l.claim("n1", false)
		l.w.Run(10 * time.Second)
		l.wantAnswer("n1", want)
	}
}

func TestBudgetChecksBeforeMove(t *testing.T) {
	l := newBudgetLab(t, process.ReplicaOptions{Count: 2})
	l.hang(0)
	l.w.Node("n2").drain()
	l.w.Run(30 * time.Second)
	l.wantNodes(l.web, "n1 n2")
	if got := l.view(l.web).Replicas[1].HeldBack; !strings.Contains(got, "web_0") {
		t.Errorf("HeldBack = %q, want a reason that names web_0", got)
	}
	l.hang()
	l.w.Run(30 * time.Second)
	l.wantNodes(l.web, "n1 n3")
}

func TestBudgetWaitEnds(t *testing.T) {
	l := newBudgetLab(t, process.ReplicaOptions{Count: 2})
	l.edit(0, markExited)
	l.claim("n2", false)
	l.w.Run(time.Minute)
	l.wantAnswer("n2", "web_1 was not replaced: it is the last replica that serves, and web_0 on n1 is down")
}

func TestBudgetGivesUpOnHungStart(t *testing.T) {
	l := newBudgetLab(t, process.ReplicaOptions{Count: 3})
	l.edit(0, func(info *cluster.ProcessInfo) { info.State = process.Starting })
	l.claim("n2", false)
	l.wantAnswer("n2", "until web_0 on n1 is back")
	l.w.Run(time.Minute)
	l.wantAnswer("n2", "[web_1]")
}

func TestBudgetSurvivesChangeOfMaster(t *testing.T) {
	l := newBudgetLab(t, process.ReplicaOptions{Count: 3})
	l.claim("n3", false)
	l.claim("n2", false)
	l.w.Node("n1").Kill()
	l.w.Run(25 * time.Second)
	l.wantAnswer("n2", "until web_2 on n3 is back")
	l.w.Node("n3").step(cluster.LocalBatchEnded{ID: 1})
	l.w.Run(time.Second)
	l.wantAnswer("n2", "[web_1]")
}

func TestBudgetDropsClaimsOfEndedDaemon(t *testing.T) {
	for _, end := range []func(*Node){(*Node).Kill, (*Node).upgrade} {
		l := newBudgetLab(t, process.ReplicaOptions{Count: 3})
		l.claim("n3", false)
		l.claim("n2", false)
		end(l.w.Node("n3"))
		l.w.Run(25 * time.Second)
		l.wantAnswer("n2", "[web_1]")
	}
}

func TestBudgetHoldsBackDrainOfLastReplica(t *testing.T) {
	l := newBudgetLab(t, process.ReplicaOptions{Count: 2})
	l.edit(0, markUnhealthy)
	l.w.Node("n2").drain()
	l.wait()
	l.wantNodes(l.web, "n1 n2")
	if got := l.view(l.web).Replicas[1].HeldBack; !strings.Contains(got, "web_0") {
		t.Errorf("HeldBack = %q, want a reason that names web_0", got)
	}
	l.edit(0, func(info *cluster.ProcessInfo) { info.Unhealthy = "" })
	l.wait()
	l.wantNodes(l.web, "n1 n3")
}
