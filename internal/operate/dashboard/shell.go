package dashboard

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/markup"
)

// write renders the HTML shell of the page, which is readable without JavaScript.
func (p page) write(w *markup.Page) {
	name := p.Theme.Name
	if name == "" {
		name = "Supvisors"
	}
	title := p.Title + " – " + name
	if count := p.All.Problems.countFailures(); count > 0 {
		title = fmt.Sprintf("(%d!) %s", count, title)
	}
	w.Add("<!DOCTYPE html>\n<html lang=\"en\""+markup.If(p.ReadOnly, " data-read-only")+
		markup.If(p.Confined, " data-confined")+markup.If(p.Anonymous, " data-anonymous")+markup.If(p.IsTLS, " data-tls")+
		" data-user=\"{}\" data-may=\"{}\">\n<head>\n<meta charset=\"utf-8\">\n", p.User, p.May)
	w.Add(`<base href="{}">
<title>{}</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="ui/static/icon.svg" type="image/svg+xml">
`, p.Base, title)
	for _, style := range p.Styles {
		w.Add("<link rel=\"stylesheet\" href=\"ui/static/{}\">\n", style)
	}
	for _, style := range p.Theme.Styles {
		w.Add("<link rel=\"stylesheet\" href=\"{}\">\n", style)
	}
	for _, module := range p.Modules {
		w.Add("<link rel=\"modulepreload\" href=\"ui/static/{}\">\n", module)
	}
	w.Add(`<script type="module" src="ui/static/app.js"></script>
</head>
<body>
<a class="skip" href="#main">Skip to the content</a>
<header id="top"></header>
<nav id="nav" aria-label="Nodes and applications"></nav>
<main id="main" tabindex="-1">
<h1>{}</h1>
<p class="note unloaded" role="status">The live page has not loaded. <a href="{}" target="_self">Try again</a></p>
<div class="plainpage">
<noscript><p>This page shows what was true when it was loaded; reload it to see what is now. Without scripts, actions are on the <a href="index.html?action=refresh">page of each Supervisor</a>.</p></noscript>
<p>State {}`, p.Title, p.Self, p.All.Cluster.State)
	if master := p.All.Cluster.Master; master != "" {
		w.Add(", Master {}", p.Nick(master))
	}
	for i, id := range p.All.Cluster.Awaited {
		w.Add(", "+markup.If(i == 0, "waiting for ")+"{}", p.Nick(id))
	}
	w.Add("</p>\n")
	if reason := p.All.Cluster.NoMajority; reason != "" {
		w.Add("<p class=\"note bad\" role=\"alert\">Exclusive processes cannot run here: {}.</p>\n", reason)
	}
	p.problems(w)
	if p.All.Cluster.Clustered && p.App == "" {
		p.nodes(w)
	}
	p.processes(w)
	w.Add("</div>\n</main>\n<div id=\"toasts\" role=\"status\"></div>\n</body>\n</html>\n")
}

func (p page) problems(w *markup.Page) {
	if loss := p.All.Cluster.Loss; loss != nil && p.App == "" {
		w.Add("<p class=\"note\"><b>{}</b></p>\n", loss.Text)
	}
	all := p.All.Problems
	for _, problem := range all.Items {
		if p.App != "" && p.App != problem.App {
			continue
		}
		level := "warn"
		if problem.Failure {
			level = "bad"
		}
		w.Add("<p class=\"note {}\"><b>{}</b> {}<br>{}</p>\n", level, strings.TrimSpace(problem.Node+" "+problem.Name),
			problem.Text, cmp.Or(problem.Command, problem.Hint))
	}
	if !all.Known {
		w.Add("<p class=\"note\">The problems are not known yet.</p>\n")
	} else if len(all.Unknown) > 0 {
		w.Add("<p class=\"note\">{}</p>\n", ops.UnknownLine(all.Unknown))
	}
}

func (p page) nodes(w *markup.Page) {
	w.Add(`<table>
<caption>Nodes</caption>
<thead><tr><th scope="col">Node</th><th scope="col">State</th>`)
	if p.All.Cluster.HasRules {
		w.Add(`<th scope="col">Load</th>`)
	}
	w.Add(`<th scope="col">Processes</th><th scope="col">Release</th>`)
	w.Add("<th scope=\"col\">Remark</th></tr></thead>\n<tbody>\n")
	counts := countProcessesByNode(p.All.Applications)
	for _, n := range p.All.Nodes {
		if p.Node != "" && p.Node != n.ID {
			continue
		}
		w.Add(`<tr><th scope="row"><a href="ui/nodes/{}">{}</a></th><td>{}</td>`, url.PathEscape(n.Nick), n.Nick, n.State)
		if p.All.Cluster.HasRules {
			w.Add("<td>{} %</td>", strconv.Itoa(n.Load))
		}
		w.Add("<td>{}</td><td>{}</td>", strconv.Itoa(counts[n.ID]), cmp.Or(n.Version, "unknown"))
		w.Add("<td>{}", cmp.Or(n.Planned, n.Missed))
		for _, held := range n.Held {
			w.Add(" {}", held)
		}
		w.Add("</td></tr>\n")
	}
	w.Add("</tbody>\n</table>\n")
}

// countProcessesByNode returns how many processes are up on each node.
func countProcessesByNode(apps []Application) map[string]int {
	counts := map[string]int{}
	for _, app := range apps {
		for _, p := range app.Processes {
			for _, id := range p.On {
				counts[id]++
			}
		}
	}
	return counts
}

func (p page) processes(w *markup.Page) {
	w.Add(`<table>
<caption>Processes</caption>
<thead><tr><th scope="col">Process</th><th scope="col">State</th><th scope="col">Node</th><th scope="col">Why</th></tr></thead>
<tbody>
`)
	for _, app := range p.All.Applications {
		if p.App != "" && p.App != app.Name {
			continue
		}
		for _, one := range app.Processes {
			isElsewhere := p.Node != "" && p.Node != one.Where && !slices.Contains(one.On, p.Node)
			if p.Process != "" && p.Process != one.Process || isElsewhere {
				continue
			}
			var nicks []string
			for _, id := range one.On {
				nicks = append(nicks, p.Nick(id))
			}
			w.Add("<tr><th scope=\"row\"><a href=\"ui/processes/{}/{}\">{}</a></th><td>{}</td><td>{}</td><td>{}</td></tr>\n",
				url.PathEscape(app.Name), url.PathEscape(one.Process), one.Name, one.displayState(p.All.Now),
				cmp.Or(strings.Join(nicks, ", "), p.Nick(one.Where)),
				one.Why)
		}
	}
	w.Add("</tbody>\n</table>\n")
}
