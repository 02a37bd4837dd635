package ctl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// upgradeNodes upgrades nodes of the cluster one at a time. It stops at the first node whose upgrade fails or
// changes the state of its processes or of the cluster.
func (c *control) upgradeNodes(ctx context.Context, names, path string) error {
	infos, err := c.callRecords(ctx, "supvisors.get_all_instances_info")
	if isFault(err, rpc.UnknownMethod) {
		return err
	}
	if err := c.reportFault("", err); err != nil {
		return err
	}
	wanted := map[string]bool{}
	for name := range strings.SplitSeq(names, ",") {
		wanted[name] = true
	}
	all := wanted["all"]
	delete(wanted, "all")
	var nodes []record
	for _, info := range infos {
		nick := info.text("nick_identifier")
		named := wanted[nick] || wanted[info.text("identifier")]
		delete(wanted, nick)
		delete(wanted, info.text("identifier"))
		switch running := info.number("statecode") == instanceRunning; {
		case running && (all || named):
			nodes = append(nodes, info)
		case named, all && !isRevokedNode(info):
			c.failOnStderr(exitGeneric, "%s is %s and is not upgraded", nick, info.text("statename"))
		}
	}
	if len(wanted) > 0 {
		c.fail(exitInvalidArgs, "ERROR: no such node: %s", strings.Join(slices.Sorted(maps.Keys(wanted)), ", "))
		return nil
	}
	state, err := c.callRecord(ctx, "supvisors.get_supvisors_state")
	if err != nil {
		return err
	}
	sortForUpgrade(nodes, state.text("master_identifier"))
	nodesByVersion := map[string][]string{}
	for _, info := range nodes {
		versions, err := c.reachNode(ctx, info).upgradeAndCompare(ctx, c, path)
		c.printUpgradeResult(info.text("nick_identifier")+" ", versions, err)
		if err != nil {
			return nil
		}
		nodesByVersion[versions.to] = append(nodesByVersion[versions.to], info.text("nick_identifier"))
	}
	if warning := describeMixedVersions(nodesByVersion); warning != "" {
		c.notef("warning: %s", warning)
	}
	return nil
}

// sortForUpgrade puts the Master first, because it decides for the whole cluster, and the other nodes in the order of
// their nicks.
func sortForUpgrade(nodes []record, master string) {
	slices.SortFunc(nodes, func(a, b record) int {
		switch master {
		case a.text("identifier"):
			return -1
		case b.text("identifier"):
			return 1
		}
		return strings.Compare(a.text("nick_identifier"), b.text("nick_identifier"))
	})
}

// describeMixedVersions returns a warning if the upgraded nodes run different versions, and otherwise "".
func describeMixedVersions(nodesByVersion map[string][]string) string {
	if len(nodesByVersion) < 2 {
		return ""
	}
	var versions []string
	for _, version := range slices.Sorted(maps.Keys(nodesByVersion)) {
		versions = append(versions, version+" on "+strings.Join(nodesByVersion[version], ", "))
	}
	return "the nodes run different versions (" + strings.Join(versions, "; ") +
		"): install the same binary on each host, and run upgrade again"
}

// reachNode returns a control for another node. It connects to the node's own port if it can. Otherwise the calls go
// through the server, as for root on the Unix socket, which has no login for the ports.
func (c *control) reachNode(ctx context.Context, info record) *control {
	direct := *c
	direct.serverURL = c.nodeURL(info)
	if c.cluster() == nil && !c.endpoint().IsWebSite() && direct.call(ctx, "supervisor.getState", nil) == nil {
		return &direct
	}
	return c.forNode(info.text("nick_identifier"))
}

// upgradeAndCompare upgrades one node. It also returns an error if, within upgradeTimeout, the node's processes
// and the state of the cluster do not return to their state before the upgrade.
func (c *control) upgradeAndCompare(ctx context.Context, server *control, path string) (versionChange, error) {
	before, err := c.takeSnapshot(ctx, server)
	if err != nil {
		return versionChange{}, err
	}
	versions, err := c.upgradeTo(ctx, path)
	if err != nil {
		return versionChange{}, err
	}
	for end := time.Now().Add(upgradeTimeout); ; pause(ctx) {
		after, err := c.takeSnapshot(ctx, server)
		if err == nil {
			err = before.compare(after)
		}
		if err == nil || time.Now().After(end) || ctx.Err() != nil {
			return versions, err
		}
	}
}

// snapshot holds the state that an upgrade must preserve: the node's processes, and the cluster state as the
// node and the server see it.
type snapshot struct {
	processes map[string]record
	clusters  []string
}

func (c *control) takeSnapshot(ctx context.Context, server *control) (snapshot, error) {
	s := snapshot{processes: map[string]record{}}
	infos, err := c.callRecords(ctx, "supervisor.getAllProcessInfo")
	for _, info := range infos {
		s.processes[info.text("group")+":"+info.text("name")] = info
	}
	for _, observer := range []*control{c, server} {
		var state record
		if err == nil {
			state, err = observer.callRecord(ctx, "supvisors.get_supvisors_state")
		}
		s.clusters = append(s.clusters, fmt.Sprintf("%s with Master %s and %s", state.text("fsm_statename"),
			state.text("master_identifier"), state.text("instance_states")))
	}
	return s, err
}

// compare returns an error that describes the first difference between two snapshots. A process that has exited
// by itself is no difference.
func (s snapshot) compare(now snapshot) error {
	for _, name := range slices.Sorted(maps.Keys(s.processes)) {
		was, is := s.processes[name], now.processes[name]
		if was.text("statename") == "RUNNING" && is.text("statename") != "EXITED" &&
			was.number("pid") != is.number("pid") {
			return fmt.Errorf("%s is %s with pid %d, but was RUNNING with pid %d before the upgrade",
				name, is.text("statename"),
				is.number("pid"), was.number("pid"))
		}
	}
	for i := range s.clusters {
		if s.clusters[i] != now.clusters[i] {
			return fmt.Errorf("the cluster is in %s, but was in %s before the upgrade", now.clusters[i], s.clusters[i])
		}
	}
	return nil
}
