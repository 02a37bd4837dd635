package enroll

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/listener/loglimit"
	"github.com/supvisors/supvisors/internal/node/certs"
)

// Newcomer is a host that wants to join.
type Newcomer struct {
	Nick       string   `json:"nick"`
	Identifier string   `json:"identifier"`
	Port       int      `json:"port"`  // of its daemon
	Hosts      []string `json:"hosts"` // names and addresses for its certificate
}

type joinRequest struct {
	Newcomer
	Token   string `json:"token"`
	Request string `json:"request"`
}

type joinAnswer struct {
	Authority   string       `json:"authority"`
	Certificate string       `json:"certificate"`
	Shared      certs.Shared `json:"shared"`
}

const (
	maxJoin = 64 << 10 // bytes
	// joinPatience is how long the others may take to hear of a newcomer, who need not wait for more.
	joinPatience = 2 * time.Second
)

// Join enrols this host in the cluster and returns the certificate files that it needs. It sends nothing to a peer outside the cluster of the token.
func Join(ctx context.Context, t certs.Token, who Newcomer) (map[string][]byte, error) {
	request, key, err := certs.NewRequest(who.Nick, who.Hosts)
	if err != nil {
		return nil, err
	}
	data, err := post(ctx, t.Joining(), t.Address, JoinPath, joinRequest{who, t.Secret, string(request)})
	if err != nil {
		return nil, err
	}
	var a joinAnswer
	if err = json.Unmarshal(data, &a); err == nil {
		err = a.Shared.Check()
	}
	if err != nil {
		return nil, fmt.Errorf("%s answers: %w", t.Address, err)
	}
	node, err := certs.NewNode([]byte(a.Authority), []byte(a.Certificate), key)
	if err != nil {
		return nil, err
	}
	if node.Fingerprint() != t.CA {
		return nil, errors.New("the cluster has another authority than the join token")
	}
	return Files(a.Shared, map[string][]byte{certs.AuthorityCert: []byte(a.Authority), certs.NodeCert: []byte(a.Certificate), certs.NodeKey: key})
}

// Found makes an authority, and a host the first node of its cluster. It returns the files that it is one by.
func Found(who Newcomer, lifetime time.Duration) (map[string][]byte, error) {
	authority, cert, key, err := certs.NewAuthority()
	if err != nil {
		return nil, err
	}
	request, nodeKey, err := certs.NewRequest(who.Nick, who.Hosts)
	if err != nil {
		return nil, err
	}
	nodeCert, err := authority.Sign(request, lifetime)
	if err != nil {
		return nil, err
	}
	s := certs.Shared{}.WithSecrets(certs.NewSecret())
	return Files(s, map[string][]byte{certs.AuthorityCert: cert, certs.AuthorityKey: key, certs.NodeCert: nodeCert, certs.NodeKey: nodeKey})
}

// Files adds the file with what all nodes know to others, as a Folder keeps it.
func Files(s certs.Shared, files map[string][]byte) (map[string][]byte, error) {
	data, err := json.MarshalIndent(struct {
		certs.Shared
		Version int `json:"version"`
	}{s, certs.Format}, "", "  ")
	files[certs.SharedFile] = append(data, '\n')
	return files, err
}

// Joins lets new hosts in that have a token.
func (k *Keeper) Joins() http.Handler {
	var warnings loglimit.Limiter
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil {
			http.Error(w, "a host joins by TLS", http.StatusForbidden)
			return
		}
		data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxJoin))
		var j joinRequest
		if err == nil {
			err = json.Unmarshal(data, &j)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		answer, err := k.admit(r.Context(), j, r.RemoteAddr)
		if err != nil {
			warnings.Warn(k.log, "host is not let in", "node", j.Nick, "address", r.RemoteAddr, "error", err.Error())
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		k.log.Info("node has joined the cluster", "node", j.Nick, "address", r.RemoteAddr)
		ctx, cancel := context.WithTimeout(r.Context(), joinPatience)
		defer cancel()
		k.meetAll(ctx, k.present())
		reply(w, answer)
	})
}

func (k *Keeper) present() []certs.Member {
	present := map[string]bool{}
	for _, m := range k.Others() {
		present[m.Identifier] = k.running(m.Identifier)
	}
	return k.runners(present)
}

// admit takes a use of the token when all else is well.
func (k *Keeper) admit(ctx context.Context, j joinRequest, from string) (a joinAnswer, err error) {
	authority, err := certs.OpenAuthority(k.folder.Path(""))
	if err != nil {
		return a, err
	}
	nick, key, err := certs.NameOf([]byte(j.Request))
	if err != nil {
		return a, err
	}
	member := certs.Member{Nick: j.Nick, Identifier: j.Identifier, Address: addressOf(from, j.Port), Checked: true, Joined: time.Now().UnixMilli()}
	switch {
	case nick != j.Nick || j.Identifier == "" || member.Address == "":
		return a, errors.New("the request says too little of the host")
	case k.Refused() != nil:
		return a, k.Refused()
	}
	// Only a host with a valid token learns which names are taken.
	if err := k.withTokens(func(t certs.Tokens) error { return t.Knows(j.Token, time.Now()) }); err != nil {
		return a, err
	}
	if err := k.checkNames(ctx, member); err != nil {
		return a, err
	}
	if err := k.withTokens(func(t certs.Tokens) error { return t.Use(j.Token, time.Now()) }); err != nil {
		return a, err
	}
	cert, err := authority.Sign([]byte(j.Request), k.Node.Lifetime())
	if err == nil {
		err = k.update(func(s certs.Shared) (certs.Shared, error) { return s.Enter(key, member), nil })
	}
	if err != nil {
		return a, err
	}
	return joinAnswer{Authority: string(k.Node.Authority()), Certificate: string(cert), Shared: k.Shared()}, nil
}

// addressOf is where the daemon of a host listens that calls from an address; "" when that tells nothing.
func addressOf(from string, port int) string {
	host, _, err := net.SplitHostPort(from)
	if err != nil || port <= 0 || port > 65535 {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}
