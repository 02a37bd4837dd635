package webui

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// commandPrograms note their runs in the file runs of the first node. Further files there control them: busy holds up
// the step and mover, slow holds up the replicas, and fail lets the step fail.
const commandPrograms = `[group:store]
programs=migrate,api,mover,clerk
[program:migrate]
command=sh -c 'while test -e SHARED/busy; do sleep 0.1; done; test ! -e SHARED/fail && echo migrate >>SHARED/runs'
autostart=false
autorestart=false
startsecs=0
[program:api]
command=sh -c 'echo api >>SHARED/runs; exec cat'
autostart=false
startsecs=0
[program:mover]
command=cat
autostart=false
startsecs=0
ready_check=test ! -e SHARED/busy
[program:clerk]
command=cat
replicas=2
startsecs=0
ready_check=test ! -e SHARED/slow
[program:pool]
command=cat
replicas=2
startsecs=0
ready_check=test ! -e SHARED/slow
[program:agent]
command=cat
replicas=all
startsecs=0
[program:report]
command=sh -c 'echo report >>SHARED/runs'
schedule=@every 100d
replicas=1
[program:sweep]
command=sh -c 'echo sweep >>SHARED/runs'
schedule=@every 100d
`

const commandRules = `<application name="store"><start_sequence>1</start_sequence><programs>
<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><required>true</required>
<step_scope>CLUSTER</step_scope></program>
<program name="api"><start_sequence>2</start_sequence></program>
<program name="mover"><start_sequence>2</start_sequence></program>
</programs></application></root>`

// pids returns the pids of the processes whose names begin with prefix, and that are in one of the states.
func (h *host) pids(prefix string, states ...string) (pids []int) {
	h.w.t.Helper()
	s, err := h.snapshot()
	h.w.must(err)
	for _, a := range s.Applications {
		for _, p := range a.Processes {
			for _, c := range p.At {
				if strings.HasPrefix(p.Name, prefix) && slices.Contains(states, c.State) {
					pids = append(pids, c.PID)
				}
			}
		}
	}
	return pids
}

// schedules waits until a job has a next run on some node, or on none.
func (h *host) schedules(job string, want bool) {
	h.w.t.Helper()
	h.w.until(fmt.Sprintf("%s has a next run: %t", job, want), func() string {
		s, err := h.snapshot()
		h.w.must(err)
		copies := s.process(job).At
		if len(copies) == 0 || slices.ContainsFunc(copies, func(c procCopy) bool { return c.NextRun != 0 }) != want {
			return fmt.Sprintf("%+v", copies)
		}
		return ""
	})
}

// confirm agrees to the question that has a text, and takes pictures of it.
func (tb *tab) confirm(picture, text string) {
	tb.t.Helper()
	tb.until("the question says "+text, fmt.Sprintf("T.find('dialog[open]', %s)", quote(text)))
	tb.pictures(picture)
	tb.agree()
}

// TestCommands presses the buttons that stand for commands of the shell, and checks what the processes do.
func TestCommands(t *testing.T) {
	b, w := newBrowser(t), configureWorld(t, 2, commandPrograms)
	h := w.nodes[0]
	for _, node := range w.nodes {
		node.Write("conf", strings.ReplaceAll(node.Read("conf"), "SHARED", h.Path(".")))
		node.Write("rules.xml", strings.Replace(rules, "</root>", commandRules, 1))
		node.boot()
	}
	w.operating(w.nodes...)
	create := func(file string) (remove func()) {
		h.Write(file, "")
		return func() { w.must(os.Remove(h.Path(file))) }
	}
	haveRun := func(want ...string) {
		t.Helper()
		w.until("the programs have run", func() string { return differ(strings.Fields(h.Read("runs")), want) })
		h.Write("runs", "")
	}
	awaitCount := func(prefix, state string, want int) (pids []int) {
		t.Helper()
		w.until(fmt.Sprintf("%d of %s are %s", want, prefix, state), func() string {
			pids = h.pids(prefix, state)
			return differ([]string{fmt.Sprint(len(pids))}, []string{fmt.Sprint(want)})
		})
		return pids
	}
	selection := func(names string) string { return h.site + "ui/processes?sel=" + names }
	haveRun("migrate", "api")
	tb := b.open(t, h.site+"ui/apps/store")
	const startIsDisabled = `T.find('main .head [data-do=start][aria-disabled=true]')`
	tb.until("a started application offers no start", startIsDisabled)

	t.Log("a start past a failed step asks first")
	repair := create("fail")
	clerks := awaitCount("store:clerk", "RUNNING", 2)
	tb.click("main .head [data-do=restart]", "")
	tb.agree()
	tb.toast("failed", "Restart application store")
	if now := h.pids("store:clerk", "RUNNING"); !slices.Equal(now, clerks) {
		t.Errorf("the replicas have changed from %v to %v, although the step has failed", clerks, now)
	}
	tb.deed("api", "start")
	tb.confirm("past-step", "The required step store:migrate has not succeeded")
	haveRun("api")
	tb.toast("done", "Start store:api")
	h.must("supvisors.stop_process", "store:api", true)

	t.Log("several starts follow the sequence")
	tb.visit(selection("store:api,store:migrate,store:mover"))
	tb.click(".bulk button", "Start 3")
	tb.agree()
	tb.toast("failed", "Start: ")
	haveRun()
	repair()
	release := create("busy")
	tb.click(".bulk button", "Start 3")
	tb.agree()
	h.comes("store:migrate", "RUNNING")
	release()
	tb.toast("done", "3 of 3 done")
	haveRun("migrate", "api")

	for _, c := range []struct{ page, button, replicas, result string }{
		{h.site + "ui/apps/pool", "main .head [data-do=restart]", "pool", "2 replicas in turn"},
		{h.site + "ui/apps/pool", "[data-do=restart-replicas]", "pool", "2 replicas in turn"},
		{selection("pool:pool_0,pool:pool_1"), ".bulk [data-do=restart]", "pool", "2 of 2 done"},
		{h.site + "ui/apps/store", "main .head [data-do=restart]", "store:clerk", "2 replicas in turn"},
	} {
		t.Log("replicas restart in turn:", c.page, c.button)
		before := awaitCount(c.replicas, "RUNNING", 2)
		tb.visit(c.page)
		tb.click(c.button, "")
		tb.until("the question is open", `T.find('dialog[open]')`)
		release := create("slow")
		tb.confirm("in-turn", "The replicas restart in turn")
		awaitCount(c.replicas, "STARTING", 1)
		if left := h.pids(c.replicas, "RUNNING"); len(left) == 0 || !slices.Contains(before, left[0]) {
			t.Errorf("of the replicas %v, %v serve during the restart", before, left)
		}
		release()
		tb.toast("done", c.result)
		w.until("all replicas are new", func() string {
			after := h.pids(c.replicas, "RUNNING")
			if len(after) != 2 || slices.Contains(before, after[0]) || slices.Contains(before, after[1]) {
				return fmt.Sprint(before, " have become ", after)
			}
			return ""
		})
	}
	haveRun("migrate", "api")

	for _, job := range []struct{ name, page, run string }{
		{"report:report_0", "report/report_0", "report"}, {"sweep", "sweep/sweep", "sweep"},
	} {
		t.Log("a job is paused, resumed and run:", job.name)
		h.schedules(job.name, true)
		tb.visit(h.site + "ui/processes/" + job.page)
		pause := func() {
			tb.click("main .head [data-do=pause]", "")
			tb.confirm("pause", "This pauses the schedule of "+job.name)
			h.schedules(job.name, false)
			tb.toast("done", "is paused")
			tb.until("the page calls it paused", `T.text('.head .big') === 'PAUSED'`)
		}
		pause()
		tb.pictures("paused")
		tb.click("main .head [data-do=resume]", "")
		tb.confirm("resume", "This resumes the schedule")
		h.schedules(job.name, true)
		tb.toast("done", "Resume "+job.name)
		tb.click("main .head [data-do=run]", "")
		tb.until("it runs on one node", `T.find('dialog[open]', '1 process starts')`)
		tb.confirm("run", "is not affected")
		tb.toast("done", "Run "+job.name)
		haveRun(job.run)
		tb.until("the run is over", `T.text('.head .big') === 'SCHEDULED'`)
		pause()
	}
	tb.visit(h.site + "ui/")
	tb.until("the overview calls them paused", `T.find('.head', '2 jobs paused') && T.find('.chip', 'PAUSED')`)
	tb.pictures("paused-overview")

	for _, node := range w.nodes {
		node.must("supervisor.startProcess", loose, true)
	}
	for _, name := range []string{loose, "agent"} {
		t.Log("the map leads to the copy on one node:", name)
		awaitCount(name, "RUNNING", 2)
		s, err := h.snapshot()
		w.must(err)
		pids := map[string]int{}
		for _, c := range s.process(name).At {
			pids[c.Node] = c.PID
		}
		for _, node := range w.nodes {
			tb.visit(h.site + "ui/?view=map")
			tb.click(fmt.Sprintf(`.chip[href$=%q]`, name+"?node="+node.name), "")
			tb.until("the page shows that copy", fmt.Sprintf(`T.find('main .head', 'on %s') && T.find('main .head', 'pid %d,')`,
				node.name, pids[node.id]))
		}
		tb.click("main .head [data-do=stop]", "")
		tb.confirm("stop-copy", "1 running process ends")
		tb.toast("done", "Stop "+name+" on node_b")
		tb.until("the page stays with its copy", `T.text('.head .big') === 'STOPPED'`)
		if left := awaitCount(name, "RUNNING", 1); left[0] != pids[h.id] {
			t.Errorf("of the copies %v, %v is left", pids, left)
		}
	}
	if n := get[int](tb, `import('./ui/static/router.js')
		.then(({ post }) => post('forecast', [{ action: 'start', target: 'agent' }]))
		.then((f) => f.starts.length)`); n != 1 {
		t.Errorf("the forecast starts %d copies, want only the stopped one", n)
	}
	h.must("supvisors.stop_process", "agent", true)

	t.Log("a disabled program can be enabled")
	tb.visit(h.site + "ui/processes/report/report_0?tab=config&node=node_b")
	tb.click("main .acts button", "Disable the program on node_b")
	tb.confirm("disable", "Other nodes can still run it")
	tb.toast("done", "Disable report")
	for _, page := range []string{"apps/report", "nodes/node_b"} {
		tb.visit(h.site + "ui/" + page)
		tb.until(page+" names it", `T.find('.note', 'report is disabled on node_b')`)
		tb.pictures("disabled-" + strings.Split(page, "/")[0])
	}
	tb.until("the page does not deny the rules", `T.find('.note', 'halts if a required')`)
	tb.click("[data-do=enable]", "")
	tb.toast("done", "Enable report on node_b")
	tb.until("the node offers it again", `!T.find('[data-do=enable]')`)

	t.Log("the cancel of a drain stops nothing")
	s, err := h.snapshot()
	w.must(err)
	node := s.nick(s.process("store:mover").Where)
	drain := func() {
		tb.visit(h.site + "ui/nodes/" + node)
		tb.click("main .head button", "Drain")
		tb.fill("dialog[open] input", node)
		tb.agree()
	}
	release = create("busy")
	drain()
	tb.until("the drain can be cancelled", `T.find('.toast.running [data-do=cancel]', 'Cancel: undrain')`)
	h.comes("store:mover", "STARTING")
	tb.click(".toast.running [data-do=cancel]", "")
	tb.confirm("cancel-drain", "The cluster starts processes on this node again")
	tb.toast("done", "can run processes again")
	release()
	tb.toast("done", "was cancelled")
	for prefix, count := range map[string]int{"store:": 4, "shop:": 2, "pool": 2} {
		awaitCount(prefix, "RUNNING", count)
	}
	drain()
	tb.toast("done", node+" is drained")
	tb.visit(h.site + "ui/")
	tb.until("the warning has the button too", `T.find('.warnings [data-do=undrain]')`)
	tb.pictures("drained")
	tb.click(".nodehead [data-do=undrain]", "")
	tb.agree()
	tb.until("the node serves", `!T.find('[data-do=undrain]')`)
	tb.calm()
}
