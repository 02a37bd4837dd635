package leases

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/node/gossip"
)

const (
	linkPath = "/cluster/leases/link"
	// messagesPath takes a list of messages as JSON, from a node of a release without links.
	messagesPath = "/cluster/leases"
	// linkRetry is how long such a node is not asked for a link again.
	linkRetry = time.Minute
)

// nickOf returns the nick of the node that has sent a request, "" if it has none of its own.
func (p *Part) nickOf(r *http.Request) string {
	if from := p.base.Cluster.View().Instance(gossip.PeerOf(r.Context())); from != nil && from.Rival == "" {
		return from.Nick
	}
	return ""
}

func (p *Part) receiveLink(w http.ResponseWriter, r *http.Request) {
	link, err := p.base.Cluster.AcceptLink(w, r)
	if err != nil {
		return
	}
	defer link.Close()
	defer context.AfterFunc(r.Context(), func() { link.Close() })()
	defer context.AfterFunc(p.running, func() { link.Close() })()
	for {
		data, err := link.Receive()
		if err != nil {
			return
		}
		if m, err := lease.Decode(p.nickOf(r), data); err == nil && m.From != "" {
			p.take(m)
		}
	}
}

func (p *Part) receiveList(w http.ResponseWriter, r *http.Request) {
	var messages []lease.Message
	if err := json.NewDecoder(r.Body).Decode(&messages); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if from := p.nickOf(r); from == "" || slices.ContainsFunc(messages,
		func(m lease.Message) bool { return m.From != from }) {
		http.Error(w, "the sender is not known under this nick", http.StatusConflict)
		return
	}
	for _, m := range messages {
		p.take(m)
	}
	w.WriteHeader(http.StatusNoContent)
}

// take drops a message that comes before the loop runs. It is sent again.
func (p *Part) take(m lease.Message) {
	p.wake()
	if d := p.driver.Load(); d != nil {
		d.turn(func() { d.core.Receive(now(), m) })
	}
}

// senders has a goroutine for each node, so that one which does not answer holds up no other.
type senders struct {
	*Part
	queues map[string]chan lease.Message
	work   sync.WaitGroup
}

// queued is how many messages may wait for a node. Later ones are dropped.
const queued = 64

func (s *senders) send(messages []lease.Message) {
	for _, m := range messages {
		queue := s.queues[m.To]
		if queue == nil {
			queue = make(chan lease.Message, queued)
			s.queues[m.To] = queue
			s.work.Go(func() { s.serve(m.To, queue) })
		}
		select {
		case queue <- m:
		default:
		}
	}
}

func (s *senders) serve(nick string, queue chan lease.Message) {
	to := route{node: s.base.Cluster, patience: min(s.lease/5, 2*time.Second)}
	defer to.close()
	for m := range queue {
		batch := []lease.Message{m}
		for len(queue) > 0 {
			batch = append(batch, <-queue)
		}
		for _, i := range to.node.View().Instances {
			if i.Nick == nick && i.Rival == "" {
				to.send(i.Identifier, batch)
			}
		}
	}
}

// route is the way to one node. Raft finds out what is lost on it.
type route struct {
	node       *base.Cluster
	patience   time.Duration
	identifier string
	link       *gossip.Link
	refused    time.Time // when the node last took no link
}

func (r *route) send(identifier string, batch []lease.Message) {
	var encoded [][]byte
	for _, m := range batch {
		encoded = append(encoded, m.Encode())
	}
	if r.link != nil && r.identifier == identifier && r.link.Send(encoded...) == nil {
		return
	}
	r.close()
	if time.Since(r.refused) > linkRetry {
		var err error
		r.link, err = r.node.OpenLink(identifier, linkPath, r.patience)
		if err == nil {
			r.identifier, _ = identifier, r.link.Send(encoded...)
		}
		if !errors.Is(err, gossip.ErrNoLink) {
			return
		}
		r.refused = time.Now()
	}
	body, _ := json.Marshal(batch) // it has only texts and numbers
	ctx, cancel := context.WithTimeout(context.Background(), r.patience)
	defer cancel()
	_ = r.node.Post(ctx, identifier, messagesPath, body)
}

func (r *route) close() {
	if r.link != nil {
		r.link.Close()
		r.link = nil
	}
}

func (s *senders) close() {
	for _, queue := range s.queues {
		close(queue)
	}
	done := make(chan struct{})
	go func() {
		s.work.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(resignTime):
	}
}
