package clustering

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// checkRestarts checks that every running node could restart with its configuration files. A node that fails
// the check would be missing from the cluster after a restart.
func (c *NodePart) checkRestarts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*configfiles.RestartTimeout)
	defer cancel()
	running := c.deps.Cluster.ActivePeers()
	instances := c.deps.Cluster.View().Instances
	failures := make([]string, len(instances)) // indexed like instances
	var requests sync.WaitGroup
	for i, instance := range instances {
		requests.Go(func() {
			var err error
			switch {
			case instance.Identifier == c.deps.Cluster.Options.Self:
				err = c.deps.Loader.CheckRestart()
			case running[instance.Identifier]:
				err = c.checkPeerRestart(ctx, instance.Identifier)
			}
			if explained, ok := errors.AsType[*config.Error](err); ok {
				failures[i] = instance.Nick + ": " + explained.Explained()
			} else if err != nil {
				failures[i] = instance.Nick + " did not confirm that it can start again: " + err.Error()
			}
		})
	}
	requests.Wait()
	failures = slices.DeleteFunc(failures, func(text string) bool { return text == "" })
	if len(failures) > 0 {
		return configfiles.UnusableError(strings.Join(failures, "; "))
	}
	return nil
}

// maxReason is the maximum size in bytes of the error text that is read from a peer.
const maxReason = 4 << 10

// checkPeerRestart asks a peer whether it could restart.
func (c *NodePart) checkPeerRestart(ctx context.Context, identifier string) error {
	response, err := c.deps.Cluster.Request(ctx, http.MethodGet, identifier, configfiles.RestartPath, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusNoContent:
		return nil
	case http.StatusConflict:
		text, err := io.ReadAll(io.LimitReader(response.Body, maxReason))
		if err != nil {
			return err
		}
		return configfiles.UnusableError(strings.TrimSpace(string(text)))
	}
	return errors.New(response.Status)
}

// serveRestartCheck handles the request that checkPeerRestart sends.
func (c *NodePart) serveRestartCheck(w http.ResponseWriter, _ *http.Request) {
	if explained, ok := errors.AsType[*config.Error](c.deps.Loader.CheckRestart()); ok {
		http.Error(w, explained.Explained(), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
