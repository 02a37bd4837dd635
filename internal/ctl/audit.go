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

	"github.com/supvisors/supvisors/internal/history/auditlog"
)

func validateAudit(in *invocation) *usageError {
	if in.names[0] == "verify" && len(in.given) == 0 || in.names[0] == "export" && len(in.names) == 1 {
		return nil
	}
	return in.countError()
}

func audit(ctx context.Context, c *control, in *invocation) error {
	var err error
	if in.names[0] == "verify" {
		err = c.verifyTrail(ctx, strings.Join(in.names[1:], ""))
	} else {
		query := url.Values{}
		for _, m := range in.members {
			query.Set(m.Name, fmt.Sprint(m.Value))
		}
		var lines io.ReadCloser
		lines, err = c.endpoint().Fetch(ctx, http.MethodGet, "/ops/audit?"+query.Encode(), nil)
		if err == nil {
			defer lines.Close()
			_, err = io.Copy(c.out, lines)
		}
	}
	if err != nil {
		c.refuse(exitGeneric, "audit: %s", err)
	}
	return nil
}

// nodeOfTrail returns whose lines a file has, "" when that cannot be read: then they are verified as if they were those of the daemon.
func nodeOfTrail(file string) string {
	var first auditlog.Record
	if f, err := os.Open(file); err == nil {
		defer f.Close()
		_ = json.NewDecoder(f).Decode(&first)
	}
	return first.Node
}

// knownOf returns what the daemon knows of the trail from which the lines of a file are, "" for its own.
func (c *control) knownOf(ctx context.Context, file string) (known auditlog.Known, err error) {
	path := "/ops/audit/known"
	if file != "" {
		path += "?node=" + url.QueryEscape(nodeOfTrail(file))
	}
	answer, err := c.endpoint().Fetch(ctx, http.MethodGet, path, nil)
	if err != nil {
		return known, err
	}
	defer answer.Close()
	err = json.NewDecoder(answer).Decode(&known)
	return known, err
}

// verifyTrail tells what is wrong with the lines of a file, "" for the trail of the daemon.
func (c *control) verifyTrail(ctx context.Context, file string) error {
	known, err := c.knownOf(ctx, file) // before the lines: a newer seal would be missing in them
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
	if file == "" { // a rotation may have changed that since
		now, err := c.knownOf(ctx, file)
		if err != nil {
			return err
		}
		known.First = now.First
		known.Keys = now.Keys
	}
	right := true
	err = auditlog.Verify(lines, known, func(p auditlog.Problem) {
		right = false
		c.printf("%s", p)
	})
	switch {
	case err != nil:
		return err
	case !right:
		c.exit = exitGeneric
	default:
		c.printf("ok")
	}
	return nil
}
