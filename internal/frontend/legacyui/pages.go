package legacyui

import (
	"strconv"

	"github.com/supvisors/supvisors/internal/lib/markup"
)

// content is the page-specific part of an HTML page.
type content interface {
	title() string
	body(*markup.Page, frame)
}

// write renders a complete HTML page.
func write(p *markup.Page, f frame, c content) {
	p.Add("<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"+
		"<title>{}</title>\n<link rel=\"stylesheet\" href=\"stylesheets/supervisor.css\">\n", c.title())
	for _, style := range f.Styles {
		p.Add("<link rel=\"stylesheet\" href=\"{}\">\n", style)
	}
	p.Add("<link rel=\"icon\" type=\"image/png\" href=\"images/icon.png\">\n</head>\n<body>\n")
	c.body(p, f)
	p.Add("</body>\n</html>\n")
}

// header renders the page heading with the custom icon and software name.
func header(p *markup.Page, f frame, title string) {
	p.Add("<header>")
	if f.Icon != "" || f.Software != "" {
		p.Add(`<p class="software">`)
		if f.Icon != "" {
			p.Add(`<img src="{}" alt="">`, f.Icon)
		}
		p.Add("{}</p>", f.Software)
	}
	p.Add("<h1>{}</h1></header>\n", title)
}

func (s statusPage) title() string { return "Supervisor Status" }

func (s statusPage) body(p *markup.Page, f frame) {
	header(p, f, "Supervisor status")
	p.Add("<main>\n")
	if s.Message != "" {
		p.Add("<div class=\"status_msg\" role=\"status\">{}</div>\n", s.Message)
	} else {
		p.Add("<div class=\"hidden\">#</div>\n")
	}
	p.Add(`<ul id="buttons">
<li class="action-button"><a href="index.html?action=refresh">Refresh</a></li>
<li class="action-button"><a href="index.html?action=restartall">Restart All</a></li>
<li class="action-button"><a href="index.html?action=stopall">Stop All</a></li>
</ul>
`)
	if len(s.Rows) == 0 {
		p.Add("No programs to manage")
	} else {
		p.Add(`<table>
<thead>
<tr><th class="state" scope="col">State</th><th class="desc" scope="col">Description</th><th class="name" scope="col">Name</th><th class="action" scope="col">Action</th></tr>
</thead>
<tbody>
`)
		for _, r := range s.Rows {
			r.write(p)
		}
		p.Add("</tbody>\n</table>")
	}
	// The dashboard link comes last in the markup, because scripts may count the links before it. CSS moves it
	// to the top.
	p.Add("\n</main>\n<p class=\"action-button dashboard\"><a href=\"ui/\">Dashboard</a></p>\n<footer><a href=\"http://supervisord.org\">Supervisor</a> <span>{}</span>, served by Supvisors, <span>{}</span></footer>\n",
		s.Version, strconv.Itoa(s.Year))
}

func (r row) write(p *markup.Page) {
	p.Add(`<tr class="{}">
<td class="status"><span class="{}">{}</span></td>
<td><span>{}</span></td>
<td><a href="{}" target="_blank">{}</a></td>
<td class="action"><ul>
`, markup.If(r.Shade, "shade"), r.Class, r.State, r.Description, r.Tail, r.Name)
	for _, l := range r.Links {
		if l.Name == "" {
			p.Add("<li><a class=\"hidden\" href=\"#\" name=\"#\">Action</a></li>\n")
			continue
		}
		p.Add(`<li><a href="{}" name="{}"`+markup.If(l.New, ` target="_blank"`)+">{}</a></li>\n", l.Href, l.Name,
			l.Name)
	}
	p.Add("</ul></td>\n</tr>\n")
}

func (t tailPage) title() string { return "Supervisor tail of process " + t.Name }

func (t tailPage) body(p *markup.Page, _ frame) {
	p.Add("<main>\n<pre>{}</pre>\n", t.Text)
	if t.Refresh != "" {
		p.Add("<p class=\"action-button\"><a href=\"{}\">Refresh</a></p>\n", t.Refresh)
	}
	p.Add("</main>\n")
}

// confirmPage asks the user to confirm an action that was requested by a plain link.
type confirmPage struct{ action, name string }

func (confirmPage) title() string { return "Supervisor: please confirm" }

func (c confirmPage) body(p *markup.Page, f frame) {
	header(p, f, "Please confirm")
	p.Add(`<main>
<p>This came as a plain link. Is it what you want?</p>
<form action="index.html" method="post">
<input type="hidden" name="action" value="{}">
`, c.action)
	text := c.action
	if c.name != "" {
		p.Add(`<input type="hidden" name="processname" value="{}">`, c.name)
		text += " " + c.name
	}
	p.Add("\n<button type=\"submit\">{}</button>\n<a href=\"index.html\">No, back to the status</a>\n</form>\n</main>\n", text)
}
