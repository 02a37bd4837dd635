package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// newAdminOf returns a client that uses the Unix socket of a host with the configuration oneOffNode.
func newAdminOf(t *testing.T, h *daemontest.Host) oneOffClient {
	return newOneOffClient(t, buildOneOffClient(t), "-s", "unix://"+h.Path("sock"))
}

// deployShop deploys the app shop to the folder "shop" of h. text continues the section [app:shop].
func (c oneOffClient) deployShop(h *daemontest.Host, text string, wantStatus int) {
	c.T.Helper()
	c.Write("supvisors.conf", h.Expand("[app:shop]\npath=@DIR@/shop\nsoak=0\nexclude=stdout\n"+text))
	deploy := c.Launch(c.Command(context.Background(), append(c.prefix, "deploy", c.Dir)...))
	if status := deploy.Wait(); status != wantStatus {
		c.T.Fatalf("deploy: status %d, want %d\n%s%s", status, wantStatus, c.Read("stdout"), deploy.Stderr())
	}
}

func TestUndeployEndsOneOffCommands(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", oneOffNode)
	d := h.Start()
	admin := newAdminOf(t, h)
	admin.deployShop(h, "user=root\n[program:web]\ncommand=cat\nreplicas=0\n", 0)
	running := admin.Launch(admin.script("echo ready; exec sleep 1000"))
	admin.awaitOutput("ready")

	admin.MustRun(append(admin.prefix, "undeploy", "shop", "--yes")...)
	if _, err := os.Stat(h.Path("shop/releases/1")); err == nil {
		t.Error("the folder of the command's version is still there")
	}
	if status := running.Wait(); status != 125 || !strings.Contains(running.Stderr(), "shop was removed") {
		t.Errorf("run: status %d and %q", status, running.Stderr())
	}
	d.Stop()
}

func TestSharedFilesFollowUserOfApp(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only a daemon that runs as root changes owners")
	}
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", oneOffNode)
	d := h.Start()
	admin := newAdminOf(t, h)
	const version = "user=%s\nshared=data/\n[program:web]\ndirectory=/\ncommand=%s\n"
	ownerOf := func(name string) uint32 {
		info, err := os.Lstat(h.Path(name))
		if err != nil {
			t.Fatal(err)
		}
		return info.Sys().(*syscall.Stat_t).Uid
	}
	admin.deployShop(h, fmt.Sprintf(version, "root", "cat"), 0)
	const data = "shop/shared/data/"
	for _, name := range []string{data + "own", data + "foreign", "target", "linked"} {
		h.Write(name, "")
	}
	err := errors.Join(os.Chown(h.Path(data+"foreign"), 4711, 4711),
		os.Symlink(h.Path("target"), h.Path(data+"soft")), os.Link(h.Path("linked"), h.Path(data+"hard")))
	if err != nil {
		t.Fatal(err)
	}

	admin.deployShop(h, fmt.Sprintf(version, "nobody", "cat"), 0)
	nobody := ownerOf("shop/releases/2")
	checkOwners := func(when string) {
		for name, want := range map[string]uint32{
			data: nobody, data + "own": nobody, data + "foreign": 4711, "target": 0, "linked": 0,
		} {
			if got := ownerOf(name); got != want {
				t.Errorf("%s, %s belongs to %d, want %d", when, name, got, want)
			}
		}
	}
	checkOwners("after the change")
	admin.deployShop(h, fmt.Sprintf(version, "root", "no-such-command"), 1)
	checkOwners("after a failed change")
	d.Stop()
}

func TestAppIsNotifiedIfMasterLacksIt(t *testing.T) {
	t.Parallel()
	c := daemontest.NewCluster(t, 2)
	for i, n := range c.Nodes {
		n.Write("conf", oneOffNode+
			"[rpcinterface:supvisors]\nsynchro_options=LIST\ncluster_secret=0123456789abcdef\nsupvisors_list="+c.List()+"\n")
		c.Start(i)
	}
	holder, nick := c.Nodes[1].Host, "node2"
	if master := c.AwaitAgreement(0, 1); strings.HasSuffix(master, ":"+holder.Port) {
		holder, nick = c.Nodes[0].Host, "node1"
	}
	admin := newOneOffClient(t, buildOneOffClient(t), "-s", holder.URL(), "-u", "ada", "-p", "pw")
	head := "user=root\nnodes=" + nick + "\n"
	const sections = "[program:web]\ncommand=cat\n[notify:team]\ngather=0\ncommand=tee -a @DIR@/messages\n"
	admin.deployShop(holder, head+sections, 0)
	admin.deployShop(holder, head+"prepare=false\n"+sections, 1)
	holder.Until("the app's receiver is notified", func() bool {
		return strings.Contains(holder.Read("messages"), "version 2 of shop is withdrawn")
	})
	c.Stop()
}

func TestDoctorWarnsOfOperatorsFromProxy(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nfleet=true\n", 1)+
		"[proxy_login]\ntrusted=192.0.2.1\noperate=developers\n")
	d := h.Start()
	newAdminOf(t, h).deployShop(h, "user=root\n[program:web]\ncommand=cat\nreplicas=0\n", 0)
	if !hasProblem(h, doctor.Access, doctor.Warning, "whoever may deploy shop") {
		t.Error("doctor does not warn that operators run code as the daemon's user")
	}
	d.Stop()
}

// A backup has no code, so a standalone daemon that is restored on a new host needs a new deploy.
func TestAppIsDeployedAgainAfterRestore(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", oneOffNode)
	d := h.Start()
	admin := newAdminOf(t, h)
	const app = "user=root\n[program:web]\ncommand=cat\nstartsecs=0\n"
	admin.deployShop(h, app, 0)
	admin.MustRun(append(admin.prefix, "backup", h.Path("backup.tar.gz"))...)
	d.Stop()
	if err := os.RemoveAll(h.Path("shop")); err != nil {
		t.Fatal(err)
	}
	h.MustRun("restore", "-c", h.Path("conf"), h.Path("backup.tar.gz"))

	d = h.Start()
	h.Until("doctor names the remedy", func() bool { return hasProblem(h, doctor.Behind, doctor.Error, "deploy it again") })
	admin.deployShop(h, app, 0)
	if pidInState(h, "shop:web_0", "RUNNING") == 0 {
		t.Error("the deploy has succeeded, but shop:web_0 does not run")
	}
	d.Stop()
}
