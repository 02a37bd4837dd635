package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/node/gossip"
	"github.com/supvisors/supvisors/rpc"
)

// The paths between nodes. Only requests are signed whole, so a node learns of roll-outs from requests alone, and checks content by its sum.
const (
	newsPath      = "/cluster/rollout/news"
	statusPath    = "/cluster/rollout/status"
	surveyPath    = "/cluster/rollout/survey"
	beginPath     = "/cluster/rollout/begin"
	contentPath   = "/cluster/rollout/content"
	startPath     = "/cluster/rollout/start"
	processesPath = "/cluster/rollout/processes"
)

const (
	// peerPatience is how long a node may take for news or for its status.
	peerPatience = 5 * time.Second
	// maxAnswer bounds the answer of a node, in bytes.
	maxAnswer = 32 << 20
	// The pauses between attempts to send news double from the first to the last.
	firstRetry, lastRetry = 50 * time.Millisecond, 2 * time.Second
)

var errOld = errors.New("its release of supvisors knows no roll-outs: upgrade it")

func (d *driver) servePeers() {
	b := d.base
	b.Handle(newsPath, base.Peer, http.HandlerFunc(d.takeNews))
	b.Handle(statusPath, base.Peer, answering(d.status))
	b.Handle(surveyPath, base.Peer, answering(d.survey))
	b.Handle(beginPath, base.Peer, answering(d.beginHere))
	b.Handle(startPath, base.Peer, answering(d.startHere))
	b.Handle(processesPath, base.Peer, answering(d.localProcesses))
	b.Handle(contentPath, base.Peer, http.HandlerFunc(d.sendContent))
}

func (d *driver) takeNews(w http.ResponseWriter, r *http.Request) {
	var news rollout.News
	from := d.view().Instance(gossip.PeerOf(r.Context()))
	switch err := json.NewDecoder(r.Body).Decode(&news); {
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case from == nil || from.Nick != news.From || from.Rival != "":
		http.Error(w, "the sender is not known under this nick", http.StatusConflict)
	case !d.do(func(c *rollout.Core) { c.Hear(news) }):
		http.Error(w, "the daemon ends", http.StatusServiceUnavailable)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// send keeps a node supplied with the latest news. It gives up on a node that is down, but not at once: the node may be up before the cluster says so.
func (d *driver) send(node string) {
	for pause, begin := firstRetry, time.Now(); ; {
		d.mu.Lock()
		news := d.core.NewsFor(node)
		due := d.unsent[node] && d.ctx.Err() == nil
		d.unsent[node] = false
		if !due {
			delete(d.unsent, node)
		}
		d.mu.Unlock()
		if !due {
			return
		}
		ctx, cancel := context.WithTimeout(d.ctx, peerPatience)
		err := d.base.Cluster.Tell(ctx, d.identifier(node), newsPath, news)
		cancel()
		if status, ok := errors.AsType[*rpc.StatusError](err); ok &&
			(status.Code == http.StatusNotFound || status.Code == http.StatusForbidden) {
			d.do(func(c *rollout.Core) { c.Unable(node) })
		} else if err != nil && (time.Since(begin) < othersWait || slices.Contains(d.members(d.view()).up, node)) {
			select {
			case <-time.After(pause):
			case <-d.ctx.Done():
			}
			pause = min(2*pause, lastRetry)
			d.mu.Lock()
			d.unsent[node] = true
			d.mu.Unlock()
		}
	}
}

// identifier returns the address of a node, "" if it is unknown.
func (d *driver) identifier(nick string) string {
	for _, i := range d.view().Instances {
		if i.Nick == nick && i.Rival == "" {
			return i.Identifier
		}
	}
	return ""
}

// answering serves a function to the other nodes. The head of the answer goes ahead, so the function may take its time.
func answering[Q, A any](f func(context.Context, Q) A) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var q Q
		if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		rc := http.NewResponseController(w)
		_ = rc.SetReadDeadline(time.Time{}) // an error means that there is none
		_ = rc.SetWriteDeadline(time.Time{})
		if rc.Flush() == nil {
			_ = json.NewEncoder(w).Encode(f(r.Context(), q)) // an error means that the node does not wait any more
		}
	})
}

// ask calls a function on a node, which may be this one.
func ask[Q, A any](
	ctx context.Context, d *driver, node, path string, here func(context.Context, Q) A, q Q,
) (answer A, err error) {
	if node == d.base.NodeName() {
		return here(ctx, q), nil
	}
	body, err := json.Marshal(q)
	if err != nil {
		return answer, err
	}
	resp, err := d.request(ctx, http.MethodPost, node, path, body)
	if err != nil {
		return answer, err
	}
	defer resp.Close()
	return answer, json.NewDecoder(io.LimitReader(resp, maxAnswer)).Decode(&answer)
}

// askAll asks several nodes at once. Each is in one of the two maps.
func askAll[Q, A any](
	ctx context.Context, d *driver, nodes []string, path string, here func(context.Context, Q) A, q Q,
) (map[string]A, map[string]error) {
	answers := map[string]A{}
	failures := map[string]error{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, node := range nodes {
		all.Go(func() {
			answer, err := ask(ctx, d, node, path, here, q)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures[node] = err
			} else {
				answers[node] = answer
			}
		})
	}
	all.Wait()
	return answers, failures
}

func (d *driver) request(ctx context.Context, method, nick, path string, body []byte) (io.ReadCloser, error) {
	resp, err := d.base.Cluster.Request(ctx, method, d.identifier(nick), path, body)
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode == http.StatusOK:
		return resp.Body, nil
	case resp.StatusCode == http.StatusNotFound:
		err = errOld
	case resp.StatusCode == http.StatusForbidden:
		err = node.Forbidden(resp)
	default:
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 200))
		err = fmt.Errorf("it answers %s: %s", resp.Status, base.OneLine(string(text)))
	}
	resp.Body.Close()
	return nil, err
}
