package balena

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/frontend/edge/keypolicy"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rest/device"
)

// drainTimeout is how long a reboot or shutdown waits for the cluster to move managed applications to other
// nodes.
const drainTimeout = time.Minute

// Part serves the device API on the listeners that enable it.
type Part struct {
	deps *Deps
	// device is nil if no listener serves the device API.
	device  *Device
	cluster *clusternode.Cluster
	// savedAvailability is the node's availability before leave drained it.
	savedAvailability cluster.Availability

	containerID  func(process.Info) string
	reachedPeers func() map[string]bool
}

// Open implements base.Part.
func (p *Part) Open() (err error) {
	deps := p.deps
	o := deps.Config.Device
	if o == nil {
		identifier := deps.Config.Supervisord.Identifier
		if deps.Cluster != nil {
			identifier = deps.Cluster.View().Self.Identifier
		}
		// The Open Horizon API reports container IDs too, even if the device API is off.
		p.containerID = func(i process.Info) string { return containerID(identifier, i) }
		return nil
	}
	p.cluster = deps.Cluster
	c := Config{
		Options:    *o,
		Supervisor: deps.Supervisor,
		View:       deps.Scheduler.View,
		Bus:        deps.Bus,
		Started:    deps.Config,
		Folder:     deps.State,
		Keys:       deps.Keys,
		System:     host.New(deps.Children, deps.Log.Logger),
		Version:    build.Version,
		Load:       deps.Loader.Reread,
		Protected:  []string{deps.State.Path("")},
		Workers:    deps.Workers,
		Health:     deps.Health,
		Identify:   func() { deps.Supervisor.SendRemoteComm("identify", deps.Config.Supervisord.Identifier) },
		Logger:     deps.Log.Logger,
		LogEvent:   func(n Note) { deps.EmitNote(base.Note(n)) },
	}
	for _, r := range deps.Config.Rest {
		if slices.Contains(r.APIs, "device") && r.Socket == "" && c.APIPort == 0 {
			c.APIPort = r.Server.Port
			c.Address = localURL(r)
		}
	}
	if p.cluster != nil {
		c.Cluster = p.cluster
		c.Rules = p.cluster.Rules.Reload
		c.Leave = p.leave
		c.Rejoin = p.rejoin
		c.Call = p.call
	}
	p.device, err = New(c)
	if err != nil {
		return err
	}
	deps.AddEnvironment(p.device.Environment)
	deps.AddHealth(p.device.Checks)
	p.containerID, p.reachedPeers = p.device.ContainerID, func() map[string]bool { return p.device.Reach().Targets }
	deps.HandleAPI("device", func(l *base.Listener) (http.Handler, error) {
		return device.New(device.Config{Device: p.device, Log: deps.Log.Logger, Door: keypolicy.For(l)})
	}, device.Roots())
	if p.cluster == nil {
		return nil
	}
	h, err := device.New(device.Config{Device: p.device, Log: deps.Log.Logger})
	deps.Handle(fleetPath, base.Peer, serveForwarded(h))
	return err
}

// localURL returns the URL at which programs on this host reach a REST listener.
func localURL(r config.Rest) string {
	u := url.URL{Scheme: "http", Path: r.Prefix}
	if r.Server.CertFile != "" {
		u.Scheme = "https"
	}
	host := r.Server.Host
	switch ip, err := netip.ParseAddr(host); {
	case host == "", err == nil && ip == netip.IPv4Unspecified():
		host = "127.0.0.1"
	case err == nil && ip == netip.IPv6Unspecified():
		host = "::1"
	}
	u.Host = net.JoinHostPort(host, strconv.Itoa(r.Server.Port))
	return u.String()
}

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	if p.device == nil {
		return
	}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { p.device.FollowLocks(ctx, p.deps.Scheduler.Locked) })
	p.device.Run(ctx)
}

// Close implements base.Part.
func (p *Part) Close() error {
	if p.device != nil {
		p.device.Close()
	}
	return nil
}

// leave drains this node and waits up to drainTimeout for managed applications to move. rejoin undoes the
// drain.
func (p *Part) leave(ctx context.Context) error {
	p.savedAvailability = p.cluster.Availability()
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	watch := p.cluster.Watch(1)
	defer watch.Close()
	p.cluster.SetAvailability(cluster.Draining)
	return node.WaitLocalDrain(ctx, watch.C)
}

func (p *Part) rejoin(context.Context) error {
	p.cluster.SetAvailability(p.savedAvailability)
	return nil
}
