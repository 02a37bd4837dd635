package webui

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// plain is an application that no rule knows.
const plain = `[group:plain]
programs=job
[program:job]
command=/bin/cat
process_name=job_%(process_num)d
numprocs=5
autostart=false
startsecs=0
`

// places returns where the processes of an application are up, as "job_0 node_a".
func (h *host) places(app string) (list []string) {
	h.w.t.Helper()
	s, err := h.snapshot()
	h.w.must(err)
	for _, a := range s.Applications {
		for _, p := range a.Processes {
			for _, id := range p.On {
				if a.Name == app {
					list = append(list, strings.TrimPrefix(p.Name, app+":")+" "+s.nick(id))
				}
			}
		}
	}
	return list
}

// place starts processes of an application on nodes of its own choice.
func (w *world) place(app string, places ...string) {
	w.t.Helper()
	for _, p := range places {
		name, node, _ := strings.Cut(p, " ")
		i := slices.IndexFunc(w.nodes, func(h *host) bool { return h.name == node })
		w.nodes[i].must("supervisor.startProcess", app+":"+name, true)
	}
	w.until(app+" is up", func() string { return differ(w.nodes[0].places(app), places) })
}

func differ(is, want []string) string {
	if slices.Equal(is, want) {
		return ""
	}
	return fmt.Sprintf("there is %q, not %q", is, want)
}

// TestButtons has every button do what it says, and say it before.
func TestButtons(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, plain)
	w.operating(w.nodes...)
	t.Run("restart without rules", func(t *testing.T) {
		places := []string{"job_0 node_a", "job_1 node_b", "job_2 node_a", "job_3 node_b"} // job_4 is down and stays so
		w.place("plain", places...)
		tb := b.open(t, w.nodes[0].site+"ui/apps/plain")
		tb.click("main .head [data-do=restart]", "")
		for _, p := range places {
			name, node, _ := strings.Cut(p, " ")
			tb.until("the question tells where it will be", fmt.Sprintf(`T.find('dialog[open] li', 'plain:%s restarts on %s')`, name, node))
		}
		tb.until("the page shows that they run", `T.text('main table').includes('RUNNING')`)
		tb.agree()
		contains(t, "the notice", tb.toast("done", "Restart application plain"), "plain:job_0, plain:job_2 on node_a", "plain:job_1, plain:job_3 on node_b")
		w.until("all are up where they were", func() string { return differ(w.nodes[0].places("plain"), places) })
		tb.until("the page shows that they run again", `T.text('main table').includes('RUNNING')`)
		tb.click("main .head [data-do=stop]", "")
		tb.agree()
		tb.toast("done", "Stop application plain")
		w.until("all are down", func() string { return differ(w.nodes[0].places("plain"), nil) })
		tb.click("main .head [data-do=start]", "")
		tb.until("the question tells where each will run", `[...document.querySelectorAll('dialog[open] li')].filter((l) => /^plain:job_. starts on node_.$/.test(l.innerText)).length === 5`)
		said := get[[]string](tb, `[...document.querySelectorAll('dialog[open] li')].map((l) => l.innerText.replace('plain:', '').replace('starts on ', ''))`)
		tb.agree()
		tb.toast("done", "Start application plain")
		w.until("all are up where it was said", func() string { return differ(w.nodes[0].places("plain"), said) })
		tb.click("main .head [data-do=stop]", "")
		tb.agree()
		w.until("all are down again", func() string { return differ(w.nodes[0].places("plain"), nil) })
		tb.calm()
	})
	t.Run("restart without a sequence", func(t *testing.T) {
		places := []string{"worker_0 node_b", "worker_1 node_b", "worker_2 node_a"}
		w.place("batch", places...)
		tb := b.open(t, w.nodes[0].site+"ui/apps/batch")
		tb.click("main .head [data-do=restart]", "")
		tb.until("as in the shell, the others would start too", `T.find('dialog[open] li', 'batch:worker_0 restarts on node_b') &&
			T.find('dialog[open] li', 'batch:worker_3 starts on node_')`)
		tb.agree()
		contains(t, "the notice", tb.toast("failed", "Restart application batch"), "1 of 6 did not start: batch:flaky")
		for _, name := range []string{"batch:slow", "batch:worker_3"} {
			w.nodes[0].must("supvisors.stop_process", name, true)
		}
		w.until("all are up where they were", func() string { return differ(w.nodes[0].places("batch"), places) })
		w.nodes[0].comes("batch:flaky", "FATAL")
		tb.calm()
	})
	t.Run("restart in place", func(t *testing.T) { // by its load, another node would be chosen
		tb := b.open(t, w.nodes[0].site+"ui/processes/batch/worker_0")
		tb.click("main .head [data-do=restart]", "")
		tb.until("the question names the node", `T.find('dialog[open] li', 'batch:worker_0 restarts on node_b')`)
		tb.agree()
		contains(t, "the notice", tb.toast("done", "Restart batch:worker_0"), "RUNNING on node_b")
		w.until("nothing has moved", func() string {
			return differ(w.nodes[0].places("batch"), []string{"worker_0 node_b", "worker_1 node_b", "worker_2 node_a"})
		})
		tb.calm()
	})
	t.Run("start all", func(t *testing.T) {
		tb := b.open(t, w.nodes[0].site+"ui/nodes/node_a")
		tb.click("main .head button", "Start all")
		tb.until("it tells what is left down, and why", `T.find('dialog[open] li', 'batch:worker_0 stays down: it is up on node_b') && T.find('dialog[open] li', 'plain:job_0 starts on node_a')`)
		tb.agree()
		failed := tb.toast("failed", "Start all") // flaky cannot be started
		contains(t, "the notice", failed, "1 of ", "batch:flaky: ", "exit status 3", "cannot open /etc/missing")
		tb.until("there is no conflict", `!T.find('#top .counts a', 'conflict')`)
		w.until("the others are up", func() string {
			s, err := w.nodes[0].snapshot()
			w.must(err)
			for _, name := range []string{"plain:job_0", "plain:job_4", "batch:worker_3", "batch:slow", loose} {
				if p := s.process(name); len(p.On) != 1 || p.On[0] != w.nodes[0].id {
					return fmt.Sprintf("%s is up on %v", name, p.On)
				}
			}
			return ""
		})
		if on := w.nodes[0].places("batch"); !slices.Contains(on, "worker_0 node_b") || slices.Contains(on, "worker_0 node_a") {
			t.Errorf("batch is at %q", on)
		}
		tb.calm()
	})
	t.Run("second copy", func(t *testing.T) {
		tb := b.open(t, w.nodes[0].site+"ui/nodes/node_a")
		tb.deed("worker_0", "start")
		tb.until("it asks before it makes a conflict", `T.find('dialog[open] li', 'it is up on node_b: that is a conflict')`)
		tb.leave()
		tb.calm()
	})
	t.Run("clear logs", func(t *testing.T) {
		tb := b.open(t, w.nodes[0].site+"ui/processes/batch/worker_0")
		tb.until("it has written", `T.find('.l', 'ready to work')`)
		tb.click("main .head [data-do=clear]", "")
		tb.until("it asks", `T.find('dialog[open]', 'erased permanently') && T.find('dialog[open] li', 'batch:worker_0 on node_a, node_b')`)
		tb.leave()
		tb.visit(get[string](tb, `location.href`))
		tb.until("nothing was erased", `T.find('.l', 'ready to work')`)
		tb.click("main .head [data-do=clear]", "")
		tb.agree()
		tb.toast("done", "Clear the logs of batch:worker_0")
		tb.calm()
	})
	t.Run("disable", func(t *testing.T) {
		tb := b.open(t, w.nodes[0].site+"ui/processes/batch/worker_2?tab=config&node=node_a")
		tb.click("main .acts button", "Disable the program")
		tb.until("it asks, as that stops the processes of the program", `T.find('dialog[open] li', 'batch:worker_2 ends on node_a') && T.find('dialog[open]', 'not started again')`)
		tb.leave()
		tb.calm()
	})
	t.Run("place of a start", func(t *testing.T) {
		w.nodes[0].must("supervisor.stopProcess", loose, true)
		w.nodes[0].comes(loose, "STOPPED")
		tb := b.open(t, w.nodes[0].site+"ui/processes/loose/loose")
		node := awaitValue[string](tb, "the page tells where it would start", `T.find('main .facts', 'would start on node_')?.innerText.match(/would start on (node_.)/)[1]`)
		tb.click("main .head [data-do=start]", "")
		contains(t, "the notice", tb.toast("done", "Start loose"), "loose is RUNNING on "+node)
		tb.calm()
	})
}

// TestButtonsAlone has the buttons of applications work without a cluster.
func TestButtonsAlone(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, plain+broken+"autostart=false\n")
	w.nodes[0].comes("plain:job_0", "STOPPED")
	tb := b.open(t, w.nodes[0].site+"ui/apps/plain")
	for _, step := range []struct{ action, title, state string }{{"start", "Start", "RUNNING"}, {"restart", "Restart", "RUNNING"}, {"stop", "Stop", "STOPPED"}} {
		tb.click("main .head [data-do="+step.action+"]", "")
		tb.agree()
		tb.toast("done", step.title+" application plain")
		tb.until("all are "+step.state, fmt.Sprintf(`[...document.querySelectorAll('main tr[data-row]')].filter((r) => r.innerText.includes('%s')).length === 5`, step.state))
	}
	tb.visit(w.nodes[0].site + "ui/apps/broken")
	tb.click("main .head [data-do=start]", "")
	contains(t, "the notice", tb.toast("failed", "Start application broken"), "exit status 4", "no disk")

	// An update ends what is configured otherwise: that is told before.
	w.nodes[0].must("supervisor.startProcess", "plain:job_4", true)
	w.nodes[0].comes("plain:job_4", "RUNNING")
	file := w.nodes[0].Path("conf")
	conf, err := os.ReadFile(file)
	w.must(err)
	w.must(os.WriteFile(file, []byte(strings.Replace(string(conf), "numprocs=5", "numprocs=2", 1)), 0o600))
	tb.visit(w.nodes[0].site + "ui/nodes/supervisor")
	tb.click("main .head button", "Update")
	tb.until("it tells what ends", `T.find('dialog[open] li', 'plain:job_4 ends: its configuration has changed')`)
	tb.agree()
	contains(t, "the notice", tb.toast("done", "Update"), "changed plain")
	tb.until("two are left", `T.rows().filter((n) => n.startsWith('job_')).length === 2`)
	tb.calm()
}
