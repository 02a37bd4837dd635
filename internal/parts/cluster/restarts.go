package cluster

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// checkRestarts is checkRestart for all nodes that run. One that could not start again would be missing in the cluster after its restart.
func (c *clusterNode) checkRestarts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*base.RestartTimeout)
	defer cancel()
	running := c.base.Cluster.Others()
	instances := c.base.Cluster.View().Instances
	wrong := make([]string, len(instances)) // by instance
	var asking sync.WaitGroup
	for i, instance := range instances {
		asking.Go(func() {
			var err error
			switch {
			case instance.Identifier == c.base.Cluster.Options.Self:
				err = c.base.CheckRestart()
			case running[instance.Identifier]:
				err = c.askRestart(ctx, instance.Identifier)
			}
			if explained, ok := errors.AsType[*config.Error](err); ok {
				wrong[i] = instance.Nick + ": " + explained.Explained()
			} else if err != nil {
				wrong[i] = instance.Nick + " does not say whether it could start again: " + err.Error()
			}
		})
	}
	asking.Wait()
	wrong = slices.DeleteFunc(wrong, func(text string) bool { return text == "" })
	if len(wrong) > 0 {
		return base.Unusable(strings.Join(wrong, "; "))
	}
	return nil
}

// maxReason bounds what a peer may say, in bytes.
const maxReason = 4 << 10

// askRestart asks a peer for its checkRestart. One of an earlier release does not know the question, and is taken to be fine.
func (c *clusterNode) askRestart(ctx context.Context, identifier string) error {
	answer, err := c.base.Cluster.Request(ctx, http.MethodGet, identifier, base.RestartPath, nil)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusNoContent, http.StatusNotFound:
		return nil
	case http.StatusConflict:
		text, err := io.ReadAll(io.LimitReader(answer.Body, maxReason))
		if err != nil {
			return err
		}
		return base.Unusable(strings.TrimSpace(string(text)))
	}
	return errors.New(answer.Status)
}

// answerRestart answers askRestart.
func (c *clusterNode) answerRestart(w http.ResponseWriter, _ *http.Request) {
	if explained, ok := errors.AsType[*config.Error](c.base.CheckRestart()); ok {
		http.Error(w, explained.Explained(), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
