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

// maxBody limits the size of a request body in bytes, and bodyTimeout limits the time to read it.
const (
	maxBody     = 1 << 20
	bodyTimeout = 30 * time.Second
)

// writeJSON sends document as a JSON response.
func writeJSON(w http.ResponseWriter, status int, document any) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	w.Write(encode(document)) // fails only if the client has disconnected
}

func writeError(w http.ResponseWriter, status int, message string) {
	writeJSON(w, status, struct {
		Message string `json:"message"`
	}{Message: message})
}

// readJSON decodes the request body. On failure it writes an error response and returns false.
func readJSON(w http.ResponseWriter, r *http.Request, into any) bool {
	if media, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || media != "application/json" {
		// This check prevents CSRF, because a cross-site HTML form cannot send JSON.
		writeError(w, http.StatusUnsupportedMediaType, "the body must be application/json")
		return false
	}
	// The error is ignored because httptest.ResponseRecorder does not support deadlines.
	http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout))
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, err = d.Token(); err == io.EOF {
			return true
		}
		err = errors.New("unexpected data after the JSON document")
	}
	writeError(w, http.StatusBadRequest, "the body cannot be read: "+err.Error())
	return false
}

// requestedNode returns the identifier of the node named in the query. If the node is unknown, it writes a 404
// response and returns false.
func (d *Dashboard) requestedNode(w http.ResponseWriter, q url.Values) (string, bool) {
	node, ok := d.identifier(q.Get("node"))
	if !ok {
		writeError(w, http.StatusNotFound, "there is no node "+q.Get("node"))
	}
	return node, ok
}

func (d *Dashboard) serveSnapshot(w http.ResponseWriter, r *http.Request) {
	writeJSON(w, http.StatusOK, accessFilterOf(r).filterSnapshot(d.Snapshot()))
}

func (d *Dashboard) serveSequences(w http.ResponseWriter, r *http.Request) {
	app := r.URL.Query().Get("app")
	found := []Sequence{}
	d.mu.Lock()
	for _, s := range d.past.sequences[app] {
		found = append(found, s.ordered())
	}
	d.mu.Unlock()
	writeJSON(w, http.StatusOK, struct {
		Sequences []Sequence `json:"sequences"`
	}{Sequences: filter(accessFilterOf(r), found, accessFilterOf(r).filterSequence)})
}

// decision is the effective value of a rule and the source of that value.
type decision struct {
	Rule  string `json:"rule"`
	Value string `json:"value"`
	By    string `json:"by"`
	// IsExplicit is true if an element of a rules file sets the value.
	IsExplicit bool `json:"explicit"`
}

func decisions(list []rules.Decision) []decision {
	all := make([]decision, len(list))
	for i, d := range list {
		all[i] = decision{Rule: d.Rule, Value: d.Value, By: d.By, IsExplicit: d.Source != (rules.Source{})}
		if all[i].IsExplicit {
			all[i].By += " at " + d.Source.String()
		}
	}
	return all
}

// explainRules returns the rules that apply to a process. The result is empty if no rules are loaded.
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

// serveRules responds with the rules of all processes or of one application, the rules files, and the problems
// found in those files.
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
	if userScope := accessFilterOf(r); !userScope.isUnrestricted() {
		files = nil
		problems = nil
		programs = filter(userScope, programs, func(p *ruledProcess) bool { return userScope.MayAccess(p.Process) })
	}
	lines := make([]string, len(problems))
	for i, p := range problems {
		lines[i] = p.String()
	}
	writeJSON(w, http.StatusOK, struct {
		Files    []string       `json:"files"`
		Problems []string       `json:"problems"`
		Programs []ruledProcess `json:"programs"`
	}{Files: list(files), Problems: lines, Programs: programs})
}

// servePlan responds with a dry run of a start: the node that each process would be placed on.
func (d *Dashboard) servePlan(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if !d.fixed.Clustered {
		writeError(w, http.StatusNotFound, "this node is not in a cluster, so there is no placement to predict")
		return
	}
	query := cluster.WhatIf{Application: q.Get("app")}
	if name := q.Get("process"); name != "" {
		query.Processes = []string{name}
	}
	var err error
	strategy := cmp.Or(q.Get("strategy"), d.strategyOf(cmp.Or(query.Application,
		process.ParseNamespec(q.Get("process")).Group)))
	query.Strategy, err = rules.ParseStartingStrategy(strategy)
	if err != nil {
		writeError(w, http.StatusBadRequest, err.Error())
		return
	}
	for name := range strings.SplitSeq(q.Get("down"), ",") {
		if name == "" {
			continue
		}
		node, ok := d.identifier(name)
		if !ok {
			writeError(w, http.StatusBadRequest, "there is no node "+name)
			return
		}
		query.Down = append(query.Down, node)
	}
	value, err := d.cfg.Node.Ask(r.Context(), query)
	if err != nil {
		writeError(w, http.StatusConflict, faultText(err))
		return
	}
	plan := Plan{Steps: []PlanStep{}}
	for _, p := range value.([]cluster.PredictedStart) {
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
	writeJSON(w, http.StatusOK, plan)
}
