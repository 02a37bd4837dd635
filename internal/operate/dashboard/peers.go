package dashboard

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/rpc"
)

// PeerPath is the URL prefix under which a node serves the dashboards of other nodes.
const PeerPath = "/cluster/dashboard/"

// maxPeerResponse limits the size of a response from another node, in bytes.
const maxPeerResponse = 64 << 20

// Peers returns the handler that gives the dashboards of other nodes access to this node's RPC methods, logs
// and statistics.
func (d *Dashboard) Peers() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST "+node.CallPath, node.CallHandler(d.cfg.Table))
	mux.HandleFunc("GET "+PeerPath+"follow", d.servePeerFollow)
	mux.HandleFunc("GET "+PeerPath+"log", d.serveLog)
	mux.HandleFunc("GET "+PeerPath+"file", d.servePeerFile)
	mux.HandleFunc("GET "+PeerPath+"search", d.serveSearch)
	mux.HandleFunc("GET "+PeerPath+"stats", d.serveStats)
	mux.HandleFunc("GET "+PeerPath+"checks", d.serveChecks)
	mux.HandleFunc("GET "+PeerPath+"usage", d.serveUsage)
	mux.HandleFunc("GET "+PeerPath+"config", d.serveConfig)
	return mux
}

// call calls an RPC method on a node. Local results are converted to the same generic types that XML-RPC
// decodes to.
func (d *Dashboard) call(ctx context.Context, identifier, method string, args ...any) (any, error) {
	if identifier == "" || identifier == d.current().Self.Identifier {
		value, err := d.cfg.Table.Call(ctx, method, args)
		if err != nil {
			return nil, err
		}
		return node.NormalizeValue(value)
	}
	value, err := d.cfg.Node.Call(ctx, identifier, method, args...)
	var fault *rpc.Fault
	if err != nil && !errors.As(err, &fault) {
		return nil, fmt.Errorf("%s: %w", d.nick(identifier), err)
	}
	return value, err
}

// getFromPeer sends a GET request to the dashboard of another node. Any status other than 200 becomes an error.
func (d *Dashboard) getFromPeer(ctx context.Context, node, endpoint string, query url.Values) (*http.Response, error) {
	resp, err := d.cfg.Node.Request(ctx, http.MethodGet, node, PeerPath+endpoint+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		var answer struct {
			Message string `json:"message"`
		}
		if json.NewDecoder(io.LimitReader(resp.Body, maxBody)).Decode(&answer) == nil && answer.Message != "" {
			return nil, fmt.Errorf("%s: %s", d.nick(node), answer.Message)
		}
		return nil, fmt.Errorf("%s answers %s", d.nick(node), resp.Status)
	}
	return resp, nil
}

// forward sends a GET request to another node and copies the response to w.
func (d *Dashboard) forward(w http.ResponseWriter, r *http.Request, node, endpoint string, query url.Values) {
	resp, err := d.getFromPeer(r.Context(), node, endpoint, query)
	if err != nil {
		writeError(w, http.StatusBadGateway, err.Error())
		return
	}
	defer resp.Body.Close()
	var body bytes.Buffer
	if _, err := io.Copy(&body, io.LimitReader(resp.Body, maxPeerResponse)); err != nil {
		writeError(w, http.StatusBadGateway, err.Error())
		return
	}
	w.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
	w.Header().Set("Cache-Control", "no-store")
	w.Write(body.Bytes()) // fails only if the client has disconnected
}
