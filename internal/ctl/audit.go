package ctl

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/state/history/auditchain"
)

func validateAudit(in *invocation) *usageError {
	if in.names[0] == "verify" && len(in.rpcOptions) == 0 || in.names[0] == "export" && len(in.names) == 1 {
		return nil
	}
	return in.countError()
}

func runAudit(ctx context.Context, c *control, in *invocation) error {
	if in.names[0] == "verify" {
		return routeError(c.verifyAuditLog(ctx, strings.Join(in.names[1:], "")))
	}
	query := url.Values{}
	for _, m := range in.rpcOptions {
		query.Set(m.Name, fmt.Sprint(m.Value))
	}
	lines, err := c.endpoint().Fetch(ctx, http.MethodGet, "/ops/audit?"+query.Encode(), nil)
	if err != nil {
		return routeError(err)
	}
	defer lines.Close()
	_, err = io.Copy(c.out, lines)
	return err
}

// readAuditLogNode returns the node that wrote an exported audit log. It returns "" if the file cannot be read;
// the file is then verified as the server's own log.
func readAuditLogNode(file string) string {
	var first auditchain.Record
	if f, err := os.Open(file); err == nil {
		defer f.Close()
		_ = json.NewDecoder(f).Decode(&first)
	}
	return first.Node
}

// fetchAuditAnchors returns the public keys and signed checkpoints against which an audit log file is verified.
// An empty file name means the server's own audit log.
func (c *control) fetchAuditAnchors(ctx context.Context, file string) (known auditchain.Known, err error) {
	path := "/ops/audit/known"
	if file != "" {
		path += "?node=" + url.QueryEscape(readAuditLogNode(file))
	}
	response, err := c.endpoint().Fetch(ctx, http.MethodGet, path, nil)
	if err != nil {
		return known, err
	}
	defer response.Close()
	err = json.NewDecoder(response).Decode(&known)
	return known, err
}

// verifyAuditLog prints the changed, missing and extra lines of an audit log file, or "ok". An empty file name
// means the server's own audit log.
func (c *control) verifyAuditLog(ctx context.Context, file string) error {
	// The checkpoints are fetched before the log, because the log would lack a checkpoint that is newer than
	// itself.
	known, err := c.fetchAuditAnchors(ctx, file)
	if err != nil {
		return err
	}
	var lines io.ReadCloser
	if file != "" {
		known.First = 0
		lines, err = os.Open(file)
	} else {
		lines, err = c.endpoint().Fetch(ctx, http.MethodGet, "/ops/audit", nil)
	}
	if err != nil {
		return err
	}
	defer lines.Close()
	// Log rotation may have changed the first line and the keys since the first request, so they are fetched
	// again.
	if file == "" {
		now, err := c.fetchAuditAnchors(ctx, file)
		if err != nil {
			return err
		}
		known.First = now.First
		known.Keys = now.Keys
	}
	isIntact := true
	err = auditchain.Verify(lines, known, func(p auditchain.Problem) {
		isIntact = false
		c.printf("%s", p)
	})
	switch {
	case err != nil:
		return err
	case !isIntact:
		c.exitStatus = exitGeneric
	default:
		c.printf("ok")
	}
	return nil
}
