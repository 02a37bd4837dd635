package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

const (
	// ownerParam is the query parameter with which a join check also asks which host owns the given name.
	ownerParam = "owner"
	// headerNameVerdict is the response header that carries a nameVerdict as JSON.
	headerNameVerdict = "X-Supvisors-Name-Verdict"
)

// ErrNameInUse means that a peer refuses this node, because it follows another host with this node's name.
var ErrNameInUse = errors.New("it follows another run of this node")

var errUnauthorized = errors.New("the host at that address does not accept the requests of this node")

// A nameVerdict says which host owns a name. A node that is asked about its own name describes itself, unless it has
// yielded the name. A peer describes the host that it follows, unless that host is the sender of the request.
type nameVerdict struct {
	// Owner is a host that has just responded under the name. It is zero if there is no such host.
	Owner nameOwner `json:"owner,omitzero"`
	// IsPending is true if the peer follows another run of the name, which is silent and has not left yet.
	IsPending bool `json:"pending,omitempty"`
	// Source is the IP address from which the request came.
	Source string `json:"source,omitempty"`
}

// A nameOwner describes a running daemon that claims a name.
type nameOwner struct {
	Epoch string `json:"epoch"`
	// Addr is the "ip:port" that the daemon advertises.
	Addr string `json:"address"`
	// Followers is the number of peers that follow the daemon's log.
	Followers int `json:"followers"`
}

// refuses reports whether the verdict keeps the run with the given epoch from using the name.
func (v nameVerdict) refuses(epoch string) bool {
	return v.IsPending || v.namesOtherThan(epoch)
}

func (v nameVerdict) namesOtherThan(epoch string) bool {
	return v.Owner.Epoch != "" && v.Owner.Epoch != epoch
}

func (v nameVerdict) writeTo(h http.Header) {
	text, _ := json.Marshal(v) // Strings, numbers and booleans always encode.
	h.Set(headerNameVerdict, string(text))
}

func readNameVerdict(h http.Header) (v nameVerdict, err error) {
	err = json.Unmarshal([]byte(h.Get(headerNameVerdict)), &v)
	return v, err
}

// nameRefusal is the error of a request for a stream that a peer has refused with a nameVerdict.
type nameRefusal struct{ verdict nameVerdict }

func (nameRefusal) Error() string { return ErrNameInUse.Error() }
func (nameRefusal) Unwrap() error { return ErrNameInUse }

// queryName asks the node at an address which host owns a name. It returns errBye if that node is shutting down,
// errUnauthorized if it rejects the request, and errRelease07 if it runs the previous release.
func (c *Config) queryName(ctx context.Context, to Peer, name string) (nameVerdict, error) {
	q := url.Values{joinCheckParam: {""}, ownerParam: {name}, "run": {c.Log.Epoch}}
	u := url.URL{Scheme: c.scheme(), Host: to.Name, Path: eventsPath, RawQuery: q.Encode()}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nameVerdict{}, err
	}
	c.Keyring.Sign(req, to.Name, nil)
	resp, err := transit.Do(c.newClient(to.Addr), req)
	if err != nil {
		return nameVerdict{}, err
	}
	defer resp.Body.Close()
	switch err := c.Keyring.VerifyResponse(resp); {
	case resp.StatusCode == http.StatusUnauthorized:
		return nameVerdict{}, errUnauthorized
	case err != nil:
		return nameVerdict{}, err
	case resp.StatusCode == http.StatusGone:
		return nameVerdict{}, errBye
	case resp.StatusCode != http.StatusNoContent:
		return nameVerdict{}, fmt.Errorf("answer %q", resp.Status)
	case resp.Header.Get(headerNameVerdict) == "":
		return nameVerdict{}, errRelease07
	}
	return readNameVerdict(resp.Header)
}
