package dashboard

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
	"github.com/supvisors/supvisors/rpc"
)

// configRoutes are the routes that show and change the configuration.
func (d *Dashboard) configRoutes() map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{
		"GET /ui/api/config":           d.serveConfig,
		"POST /ui/api/config/{method}": d.serveEditor,
	}
}

// serveEditor calls one of the RPC methods ops.config_* on a node.
func (d *Dashboard) serveEditor(w http.ResponseWriter, r *http.Request) {
	var call struct {
		Node string   `json:"node"`
		Args []string `json:"args"`
	}
	if !readJSON(w, r, &call) {
		return
	}
	node, ok := d.requestedNode(w, url.Values{"node": {call.Node}})
	if !ok {
		return
	}
	var args []any
	for _, arg := range call.Args {
		args = append(args, arg)
	}
	value, err := d.call(r.Context(), node, "ops.config_"+r.PathValue("method"), args...)
	var data []byte
	if err == nil {
		data, err = rpc.AppendJSON(nil, value)
	}
	if err != nil {
		writeFault(w, err)
		return
	}
	writeJSON(w, http.StatusOK, json.RawMessage(data))
}

// ProcessConfig is the configuration of a process on one node. Nodes of different releases send it to each other.
type ProcessConfig struct {
	Program [][2]string `json:"program"` // the name and value of each option
	File    string      `json:"file"`
	Rules   []decision  `json:"rules"`
	Notes   []string    `json:"notes"`
	Limits  []Limit     `json:"limits,omitempty"`
}

// serveConfig responds with the configuration of a process on a node, and the rules that apply to the process
// there.
func (d *Dashboard) serveConfig(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	node, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	if node != d.current().Self.Identifier {
		d.forward(w, r, node, "config", url.Values{"process": {q.Get("process")}})
		return
	}
	ns := process.ParseNamespec(q.Get("process"))
	value, err := d.call(r.Context(), node, "supervisor.getAllConfigInfo")
	if err != nil {
		writeError(w, http.StatusBadGateway, faultText(err))
		return
	}
	program := [][2]string{}
	entries, _ := value.([]any)
	for _, entry := range entries {
		config, _ := entry.(rpc.Map)
		name, _ := config.Get("name")
		group, _ := config.Get("group")
		if name != ns.Process || group != ns.Group {
			continue
		}
		for _, m := range config {
			program = append(program, [2]string{m.Name, fmt.Sprint(m.Value)})
		}
	}
	if len(program) == 0 {
		writeError(w, http.StatusNotFound, ns.String()+" is not configured there")
		return
	}
	var limits []Limit
	if p, err := d.cfg.Supervisor.Process(ns); err == nil {
		limits = chartLimits(&p.Spec.Resources)
		if options := sandbox.InForce(&p.Spec.Protection); options != nil {
			program = append(program, [2]string{"protection", strings.Join(options, ", ")})
		}
	}
	e := d.explainRules(ns)
	writeJSON(w, http.StatusOK, ProcessConfig{
		Program: program,
		File:    d.cfg.Supervisor.Section(ns),
		Rules:   append(decisions(e.ApplicationRules), decisions(e.ProgramRules)...),
		Notes:   append(list(e.Notes), d.describeLimits(r.Context(), ns)...),
		Limits:  limits,
	})
}
