package ctl

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// awaitAddresses waits for the certificates of a deployed app, and returns the lines that say where the app serves. A
// failure does not change the exit status. For scripts, the lines lack the port of the ingress, which is printed on
// standard error instead.
func (c *control) awaitAddresses(ctx context.Context, app string, began time.Time) (lines []string) {
	var result ops.AppDomains
	hide := c.showActivity("Waiting for the app's domains and certificates, if it has any", began)
	err := c.call(ctx, "ops.await_certificates", &result, app)
	hide()
	// The name may belong to a [release:x], and so be no app of this user.
	if err != nil && !isFault(err, rpc.UnknownMethod) && !isFault(err, rpc.Forbidden) {
		c.notef("the state of the domains is unknown: %s; run supervisorctl apps to see it", errorReason(err))
		return nil
	}
	if result.Terms != "" {
		c.printf("ordering a certificate accepts the authority's terms: %s", console.Sanitize(result.Terms))
	}
	isTerminal := console.ScreenOf(c.out) != nil
	if isTerminal && len(result.Domains) == 0 {
		return c.describePorts(ctx, app)
	}
	for _, d := range result.Domains {
		line := d.URL
		if isTerminal {
			line = d.URLWithPort()
		} else if d.Port != 0 {
			c.notef("visitors open %s", d.URLWithPort())
		}
		if d.Problem != "" {
			line += " (" + d.Problem + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// describePorts returns the host and port of the first running replicas of each program of an app.
func (c *control) describePorts(ctx context.Context, app string) (lines []string) {
	const maxListed = 3
	apps, err := fetch[[]ops.App](ctx, c, "ops.apps", listOption("names", []string{app}))
	if err != nil || len(apps) == 0 { // The name may belong to a [release:x].
		return nil
	}
	// The call fails on a standalone daemon, and for a user who may not see the nodes.
	nodes, err := c.callRecords(ctx, "supvisors.get_all_instances_info")
	isStandalone := isFault(err, rpc.UnknownMethod)
	for _, program := range apps[0].Programs {
		replicas := slices.DeleteFunc(program.Replicas, func(r ops.AppReplica) bool {
			return r.Port == 0 || r.State != "RUNNING" || r.IsSpare
		})
		for _, r := range replicas[:min(len(replicas), maxListed)] {
			host := findNodeHost(nodes, r.Node)
			if isStandalone {
				host = cmp.Or(c.serverHost(), host)
			}
			address := net.JoinHostPort(host, strconv.Itoa(r.Port))
			if program.Name == "web" { // As in a Procfile, only this name implies the protocol.
				address = "http://" + address
			}
			lines = append(lines, fmt.Sprintf("%s (%s on %s)", address, r.Name, r.Node))
		}
		if more := len(replicas) - maxListed; more > 0 {
			lines[len(lines)-1] += fmt.Sprintf(", and %d more", more)
		}
	}
	return lines
}

// findNodeHost returns the host name or IP address of a node, or its nickname if nodes lacks it.
func findNodeHost(nodes []record, nick string) string {
	for _, node := range nodes {
		if node.text("nick_identifier") == nick {
			return node.text("node_name")
		}
	}
	return nick
}

// serverHost returns the host through which the client reaches the server, or "".
func (c *control) serverHost() string {
	if c.isOnSocket() {
		return "localhost"
	}
	server, err := url.Parse(c.serverURL)
	if err != nil {
		return ""
	}
	return server.Hostname()
}
