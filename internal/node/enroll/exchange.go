package enroll

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// Path and JoinPath are where a node takes what others know, and the requests of new hosts.
const (
	Path     = "/cluster/identity"
	JoinPath = "/cluster/join"
)

const (
	maxMessage = 16 << 20 // bytes
	// callTimeout is how long a node may take to answer, and dialTimeout to be there at all.
	callTimeout = 5 * time.Second
	dialTimeout = 2 * time.Second
	// passTo is how many others a node tells what it has learned. They do likewise.
	passTo = 3
)

// post sends a message to a node and returns its answer. Nobody is called by a connection from before: certificates change.
func post(ctx context.Context, settings *tls.Config, address, path string, m any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	client := http.Client{Transport: &http.Transport{DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, TLSClientConfig: settings, DisableKeepAlives: true}}
	resp, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxMessage))
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode == http.StatusGone:
		return nil, certs.ErrRevoked
	case resp.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s answers: %.300s", address, strings.TrimSpace(string(answer)))
	}
	return answer, nil
}

// Meet exchanges what is known with the node at an address, and has it renew the certificate of this one if that is due and the node can. The error is
// identity.ErrRevoked when this node was revoked.
func (k *Keeper) Meet(ctx context.Context, address string) error {
	var known certs.Member
	for range meetings {
		err := k.claim(ctx)
		if err == nil {
			known, err = k.meet(ctx, address)
		}
		if err != nil || known.Identifier == k.self().Identifier {
			return err
		}
	}
	return k.contest(ctx, known)
}

// meetings is how often two nodes exchange what they know until they agree on the one that calls. The first time may bring a certificate alone, or an older
// place of that node.
const meetings = 3

// meet returns as what the other node knows this one.
func (k *Keeper) meet(ctx context.Context, address string) (known certs.Member, err error) {
	s := k.Shared()
	m := message{Shared: &s}
	if k.renewalDue() {
		request, err := k.Node.Request()
		if err != nil {
			return known, err
		}
		m.Request = string(request)
	}
	data, err := post(ctx, k.Node.Client(), address, Path, m)
	if errors.Is(err, certs.ErrRevoked) {
		k.revoked()
	}
	if err != nil {
		return known, err
	}
	var answer message
	if err := answer.read(data); err != nil {
		return known, fmt.Errorf("%s answers: %w", address, err)
	}
	if answer.Certificate != "" {
		if err := k.renewed([]byte(answer.Certificate)); err != nil {
			return known, err
		}
	}
	if answer.Shared != nil {
		known = answer.Shared.Nodes[k.Node.Key()]
		if k.learn(*answer.Shared) {
			k.announce()
		}
	}
	return known, nil
}

// revoked takes note that this node was revoked, as another one says.
func (k *Keeper) revoked() {
	k.log.Error(certs.ErrRevoked.Error())
	_ = k.update(func(s certs.Shared) (certs.Shared, error) { return s.Revoke(k.Node.Key(), k.self()), nil })
}

// ServeHTTP answers Meet: 410 to a node that was revoked, and 401 to a client that is not a node.
func (k *Keeper) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	cert, refused := k.Node.Peer(r.TLS)
	switch {
	case errors.Is(refused, certs.ErrRevoked):
		http.Error(w, refused.Error(), http.StatusGone)
		return
	case refused != nil && cert == nil:
		http.Error(w, refused.Error(), http.StatusUnauthorized)
		return
	}
	var asked, answer message
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessage))
	if err == nil {
		err = asked.read(data)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	switch {
	case asked.Run != "":
		reply(w, message{Run: k.run})
		return
	case asked.Copy != nil:
		k.hearCopy(*asked.Copy, certs.KeyOf(cert))
		reply(w, message{})
		return
	}
	if asked.Request != "" {
		signed, err := k.sign([]byte(asked.Request), certs.KeyOf(cert), cert.Subject.CommonName)
		switch {
		case err == nil:
			answer.Certificate = string(signed)
		case !errors.Is(err, certs.ErrNoAuthority):
			k.log.Error("certificate is not renewed", "node", cert.Subject.CommonName, "error", err)
		}
	}
	if refused == nil {
		if asked.Shared != nil && k.learn(*asked.Shared) {
			k.announce()
		}
		s := k.Shared()
		answer.Shared = &s
	} else if answer.Certificate == "" {
		http.Error(w, refused.Error()+", and this node cannot renew it", http.StatusUnauthorized)
		return
	}
	reply(w, answer)
}

func reply(w http.ResponseWriter, answer any) {
	data, err := json.Marshal(answer)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Write(data) // an error means that nobody waits any more
}

// announce has others told of what is known.
func (k *Keeper) announce() {
	select {
	case k.news <- struct{}{}:
	default:
	}
}

// passOn tells some of the others, whoever they are, what this node has learned. So it comes to all, also to those that its source cannot reach.
func (k *Keeper) passOn(ctx context.Context) {
	for {
		select {
		case <-k.news:
		case <-ctx.Done():
			return
		}
		if of := k.copyOf.Load(); of != nil {
			k.announceCopy(ctx, *of)
			continue
		}
		others := k.Others()
		rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
		k.meetAll(ctx, others[:min(passTo, len(others))])
	}
}

// MeetNode is Meet with the node that has an identifier, as far as it is known where that is. What goes wrong is logged: it comes again.
func (k *Keeper) MeetNode(ctx context.Context, identifier string) {
	k.meetAll(ctx, k.runners(map[string]bool{identifier: true}))
}

// Certified returns why a connection does not belong to the node with an identifier.
func (k *Keeper) Certified(c *tls.ConnectionState, identifier string) error {
	cert, err := k.Node.Peer(c)
	if err != nil {
		return err
	}
	m, known := k.Shared().Nodes[certs.KeyOf(cert)]
	if !known || m.Identifier == identifier {
		return nil
	}
	if !k.running(m.Identifier) {
		k.announce() // the node may have another name since, which the others know
	}
	return fmt.Errorf("the certificate belongs to %s", m.Identifier)
}

// Others returns all nodes but this one.
func (k *Keeper) Others() []certs.Member {
	var list []certs.Member
	for key, m := range k.Shared().Nodes {
		if key != k.Node.Key() {
			list = append(list, m)
		}
	}
	return list
}

// meetAll meets nodes at once, and returns what went wrong by their identifiers.
func (k *Keeper) meetAll(ctx context.Context, members []certs.Member) map[string]error {
	var all sync.WaitGroup
	errs := make([]error, len(members))
	for i, m := range members {
		all.Go(func() { errs[i] = k.Meet(ctx, m.Address) })
	}
	all.Wait()
	failed := map[string]error{}
	for i, err := range errs {
		if err != nil {
			failed[members[i].Identifier] = err
			k.log.Debug("node is not told", "node", members[i].Nick, "error", err)
		}
	}
	return failed
}
