package dashboard

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// maxBody bounds what a page sends, in bytes, and bodyTimeout how long that may take.
const (
	maxBody     = 1 << 20
	bodyTimeout = 30 * time.Second
)

// answer sends a document.
func answer(w http.ResponseWriter, status int, document any) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	w.Write(encode(document)) // an error means that the browser has gone
}

func refuse(w http.ResponseWriter, status int, message string) {
	answer(w, status, struct {
		Message string `json:"message"`
	}{message})
}

// readJSON reads the body of a request. When it cannot be had, the answer is given and the result is false.
func readJSON(w http.ResponseWriter, r *http.Request, into any) bool {
	if media, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || media != "application/json" {
		refuse(w, http.StatusUnsupportedMediaType, "the body must be application/json") // no form of another site can be that
		return false
	}
	http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout)) // the recorder of a test has no deadlines
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, err = d.Token(); err == io.EOF {
			return true
		}
		err = errors.New("something follows the document")
	}
	refuse(w, http.StatusBadRequest, "the body cannot be read: "+err.Error())
	return false
}

// nodeOf finds the node that a query names. When there is none, the answer is given.
func (d *Dashboard) nodeOf(w http.ResponseWriter, q url.Values) (string, bool) {
	node, ok := d.identifier(q.Get("node"))
	if !ok {
		refuse(w, http.StatusNotFound, "there is no node "+q.Get("node"))
	}
	return node, ok
}

func (d *Dashboard) serveSnapshot(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, ownOf(r).snapshot(d.Snapshot()))
}

func (d *Dashboard) serveSequences(w http.ResponseWriter, r *http.Request) {
	app := r.URL.Query().Get("app")
	found := []Sequence{}
	d.mu.Lock()
	for _, s := range d.past.sequences[app] {
		found = append(found, s.ordered())
	}
	d.mu.Unlock()
	answer(w, http.StatusOK, struct {
		Sequences []Sequence `json:"sequences"`
	}{filter(ownOf(r), found, ownOf(r).sequence)})
}

// decision is one rule and what has decided it.
type decision struct {
	Rule  string `json:"rule"`
	Value string `json:"value"`
	By    string `json:"by"`
}

func decisions(list []rules.Decision) []decision {
	all := make([]decision, len(list))
	for i, d := range list {
		by := d.By
		if d.Source != (rules.Source{}) {
			by += " at " + d.Source.String()
		}
		all[i] = decision{Rule: d.Rule, Value: d.Value, By: by}
	}
	return all
}

// explainRules tells which rules hold for a process; nothing without rules.
func (d *Dashboard) explainRules(ns process.Namespec) rules.Explanation {
	set := d.cfg.Rules()
	if set == nil {
		return rules.Explanation{}
	}
	return set.Explain(ns.Group, ns.Process, d.cfg.Options.Starting)
}

// ruledProcess is a process with its rules.
type ruledProcess struct {
	Process     string     `json:"process"`
	App         string     `json:"app"`
	Managed     bool       `json:"managed"`
	Application []decision `json:"application"`
	Program     []decision `json:"program"`
	Notes       []string   `json:"notes"`
}

// serveRules answers with the rules of all processes, or of those of one application, with their files and what is wrong in these.
func (d *Dashboard) serveRules(w http.ResponseWriter, r *http.Request) {
	only := r.URL.Query().Get("app")
	programs := []ruledProcess{}
	configured := map[string][]string{}
	for _, app := range d.current().Applications {
		for _, p := range app.Processes {
			configured[app.Name] = append(configured[app.Name], p.Namespec.Process)
			if only != "" && app.Name != only {
				continue
			}
			e := d.explainRules(p.Namespec)
			programs = append(programs, ruledProcess{
				Process:     p.Namespec.String(),
				App:         app.Name,
				Managed:     app.Rules.Managed,
				Application: decisions(e.ApplicationRules),
				Program:     decisions(e.ProgramRules),
				Notes:       list(e.Notes),
			})
		}
	}
	var files []string
	var problems []rules.Problem
	if d.cfg.RulesRead != nil {
		files, problems = d.cfg.RulesRead()
	}
	problems = append(slices.Clip(problems), d.cfg.Rules().Unused(configured)...)
	if own := ownOf(r); !own.all() {
		files = nil
		problems = nil
		programs = filter(own, programs, func(p *ruledProcess) bool { return own.May(p.Process) })
	}
	lines := make([]string, len(problems))
	for i, p := range problems {
		lines[i] = p.String()
	}
	answer(w, http.StatusOK, struct {
		Files    []string       `json:"files"`
		Problems []string       `json:"problems"`
		Programs []ruledProcess `json:"programs"`
	}{Files: list(files), Problems: lines, Programs: programs})
}

// servePlan answers with what would become of a start.
func (d *Dashboard) servePlan(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if !d.fixed.Clustered {
		refuse(w, http.StatusNotFound, "there is no cluster in which a place would have to be found")
		return
	}
	what := cluster.WhatIf{Application: q.Get("app")}
	if name := q.Get("process"); name != "" {
		what.Processes = []string{name}
	}
	var err error
	strategy := cmp.Or(q.Get("strategy"), d.strategyOf(cmp.Or(what.Application,
		process.ParseNamespec(q.Get("process")).Group)))
	what.Strategy, err = rules.ParseStartingStrategy(strategy)
	if err != nil {
		refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	for name := range strings.SplitSeq(q.Get("down"), ",") {
		if name == "" {
			continue
		}
		node, ok := d.identifier(name)
		if !ok {
			refuse(w, http.StatusBadRequest, "there is no node "+name)
			return
		}
		what.Down = append(what.Down, node)
	}
	value, err := d.cfg.Node.Ask(r.Context(), what)
	if err != nil {
		refuse(w, http.StatusConflict, faultText(err))
		return
	}
	plan := Plan{Steps: []PlanStep{}}
	for _, p := range value.([]cluster.Prospect) {
		step := PlanStep{
			Process: p.Namespec.String(),
			Number:  p.Number,
			State:   p.State.String(),
			Node:    p.Node,
			Reason:  p.Reason,
			Scores:  []PlanNode{},
		}
		for _, c := range p.Choices {
			step.Scores = append(step.Scores, PlanNode{Node: c.Node, Load: c.Load, Reason: c.Reason})
		}
		plan.Steps = append(plan.Steps, step)
	}
	answer(w, http.StatusOK, plan)
}
