package audit

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/auditlog"
	"github.com/supvisors/supvisors/internal/timespec"
)

const (
	trailPath = "/ops/audit"       // the lines of the trail; ?since=…&until=…
	knownPath = "/ops/audit/known" // what verifies them; ?node=… for lines of another node
	sealsPath = "/cluster/seals"   // where nodes bring their seals (POST), and ask for those of theirs (GET ?node=…)
)

const (
	peerPatience = 5 * time.Second
	maxSeal      = 16 << 10
)

// refuse answers what cannot be done, with a text that the user gets to see.
func refuse(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"message": text}) // an error means that nobody is left to be told
}

// there reports whether there is a trail, and answers when there is none.
func (p *Part) there(w http.ResponseWriter) bool {
	if p.trail == nil {
		refuse(w, http.StatusNotFound, "no audit trail is kept: it takes audit=true in [supervisord]")
	}
	return p.trail != nil
}

func (p *Part) serveTrail(w http.ResponseWriter, r *http.Request) {
	if !p.there(w) {
		return
	}
	var span [2]string
	var since time.Time
	for i, name := range []string{"since", "until"} {
		if text := r.URL.Query().Get(name); text != "" {
			at, err := timespec.End(text, since, time.Now())
			if err != nil {
				refuse(w, http.StatusBadRequest, name+": "+err.Error())
				return
			}
			span[i], since = history.At(at), at
		}
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	if err := p.trail.Export(w, span[0], span[1]); err != nil {
		panic(http.ErrAbortHandler) // the client sees that the lines are not complete
	}
}

// serveKnown tells what the trail is to be verified with, also what the other nodes have kept of it. For lines of another node, that is what is kept here.
func (p *Part) serveKnown(w http.ResponseWriter, r *http.Request) {
	node := r.URL.Query().Get("node")
	if seals := p.sealsOf(node); node != p.base.History.Node() && len(seals) > 0 {
		others := auditlog.Known{Seals: seals}
		for _, s := range seals {
			others.Keys = append(others.Keys, s.Key)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(others) // as above
		return
	}
	if !p.there(w) {
		return
	}
	p.mu.Lock()
	known := auditlog.Known{Keys: p.state.Keys, First: p.state.First}
	p.mu.Unlock()
	if c := p.base.Cluster; c != nil {
		v := c.View()
		for _, i := range v.Instances {
			if i == v.Self || i.State != cluster.InstanceRunning {
				continue
			}
			var seals []auditlog.Seal
			answer, err := p.ask(r.Context(), i.Identifier, sealsPath+"?node="+url.QueryEscape(v.Self.Nick))
			if err == nil && json.Unmarshal(answer, &seals) == nil { // else the others know too
				known.Seals = append(known.Seals, seals...)
			}
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(known) // as above
}

// sealsOf returns the seals of a node that are kept here.
func (p *Part) sealsOf(node string) []auditlog.Seal {
	seals := []auditlog.Seal{}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.state.Seals {
		if s.Node == node {
			seals = append(seals, s)
		}
	}
	return seals
}

// serveSeals is for the other nodes.
func (p *Part) serveSeals(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost {
		var s auditlog.Seal
		if json.NewDecoder(http.MaxBytesReader(w, r.Body, maxSeal)).Decode(&s) != nil || s.ID <= 0 || s.Node == "" {
			http.Error(w, "this is no seal", http.StatusBadRequest)
			return
		}
		p.keep(s)
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(p.sealsOf(r.URL.Query().Get("node"))) // as above
}

// ask returns the answer of another node.
func (p *Part) ask(ctx context.Context, identifier, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, peerPatience)
	defer cancel()
	resp, err := p.base.Cluster.Request(ctx, http.MethodGet, identifier, path, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusBadRequest {
		return nil, errors.New(resp.Status)
	}
	return io.ReadAll(io.LimitReader(resp.Body, 2*maxSeals*maxSeal))
}
