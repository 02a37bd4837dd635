package e2e

import (
	"encoding/base64"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// shopWithKey is an app whose program and hook write the variable KEY to files.
const shopWithKey = `[app:shop]
path=@DIR@/shop
user=%d
environment=KEY=configured
soak=1
[program:web]
command=sh -c "printenv KEY >@DIR@/program.out; exec cat"
pre_start=sh -c "printenv KEY >@DIR@/hook.out"
replicas=all
startsecs=0
`

// installShopWithKey writes the files of a deployed app, and a configuration that ends with the given text.
func installShopWithKey(h *daemontest.Host, text string) {
	h.T.Helper()
	for _, dir := range []string{"state/apps/shop/1", "shop/releases/1", "shop/logs"} {
		if err := os.MkdirAll(h.Path(dir), 0o700); err != nil {
			h.T.Fatal(err)
		}
	}
	h.Write("state/apps/shop/1/supvisors.conf", fmt.Sprintf(shopWithKey, os.Getuid()))
	h.Write("state/apps/shop/in-use", "1\n")
	h.Write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nfleet=true\nstate_dir=@DIR@/state\n", 1)+text)
}

// awaitKey waits until the program and the hook of shopWithKey have got a value, and deletes their files.
func awaitKey(h *daemontest.Host, value string) {
	h.T.Helper()
	for _, name := range []string{"hook.out", "program.out"} {
		h.Until(fmt.Sprintf("%s has %.20q", name, value), func() bool { return h.Read(name) == value+"\n" })
		os.Remove(h.Path(name))
	}
}

// filesWithSecret returns the modes of the host's files that have the beginning of a value, as it is or in base64.
func filesWithSecret(h *daemontest.Host, value string) map[string]fs.FileMode {
	found := map[string]fs.FileMode{}
	prefix := value[:9]
	filepath.Walk(h.Dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return nil
		}
		name := strings.TrimPrefix(path, h.Dir+"/")
		text := h.Read(name)
		if strings.Contains(text, prefix) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(prefix))) {
			found[name] = info.Mode()
		}
		return nil
	})
	return found
}

func TestAppSecretsInCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	const clusterSecret = "cluster_secret=0123456789abcdef\n"
	start := func(options string) {
		for i, node := range c.Nodes {
			installShopWithKey(node.Host,
				"[rpcinterface:supvisors]\nsynchro_options=LIST\nsupvisors_list="+c.List()+"\n"+options)
			c.Start(i)
		}
		c.AwaitAgreement(0, 1)
	}
	start(clusterSecret)
	one, two := c.Nodes[0].Host, c.Nodes[1].Host
	ctl := newReplicaClient(t, one)
	awaitKey(two, "configured")

	value := "tiger-7Qx \xff\x01\r\n%(here)s"
	value += strings.Repeat("\n", 64<<10-len(value))
	if output, status := ctl.run("secret set shop KEY", value+"\n"); status != 0 {
		t.Fatal(output)
	}
	output, _ := ctl.run("secret set shop KEY", value+"x")
	has(t, "a long value", output, "more than 64 KiB")
	ctl.want("secret list shop -o json", 0, `"name": *"KEY"`)
	ctl.want("-s "+one.URL()+" secret rm shop KEY", 1, "login")
	ctl.want("history", 0, "ops.secret_set shop by")
	two.MustCall(nil, "ops.upgrade")
	two.Until("the daemon is upgraded", func() bool {
		var info ops.ImageInfo
		return two.Call(&info, "ops.info") == nil && info.Upgrades == 1
	})
	ctl.want("restart shop:web", 0, "started")
	for _, h := range []*daemontest.Host{one, two} {
		awaitKey(h, value)
		// The daemon stores the end of the restart after its reply, so a temporary file can exist for a moment.
		const want = "map[state/copies/replicas.json:-rw------- state/replicas.json:-rw-------]"
		h.Until("the files with the secret are "+want, func() bool { return fmt.Sprint(filesWithSecret(h, value)) == want })
	}

	// Without a cluster secret, a node that lacks the value does not get it, but still runs its replica.
	c.Stop()
	os.Rename(two.Path("state/replicas.json"), two.Path("state/replicas.json.damaged-1"))
	start("")
	awaitKey(one, value)
	awaitKey(two, "configured")
	ctl.want("secret set shop OTHER", 1, "cluster_secret")

	c.Stop()
	start(clusterSecret)
	awaitKey(one, value)
	awaitKey(two, value)
	ctl.want("secret rm shop KEY", 0, "KEY removed")
	ctl.want("secret rm shop KEY", 1, "shop has no secret KEY")
	for _, h := range []*daemontest.Host{one, two} {
		if files := filesWithSecret(h, value); len(files) > 0 {
			t.Errorf("the removed secret is still in %v", files)
		}
	}
	c.Stop()
}

func TestAppSecretsOfOperator(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	installShopWithKey(h, userSections)
	d := h.Start()
	ctl := newReplicaClient(t, h)
	request, _ := http.NewRequest(http.MethodPost, h.URL()+"/ops/secret_set/shop/KEY", strings.NewReader("a=\xff\n"))
	request.SetBasicAuth("otto", "pw")
	response, err := http.DefaultClient.Do(request)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatal(response, err)
	}
	response.Body.Close()
	ctl.want("restart shop:web", 0, "started")
	awaitKey(h, "a=\xff\n")
	operator := "-s " + h.URL() + " -u otto -p pw "
	ctl.want(operator+"secret set blog KEY", 1, "before its first deploy")
	err = h.Call(nil, "ops.on", "all", "ops.secret_set", []any{"shop", "KEY", "x"})
	has(t, "a forwarded secret", fmt.Sprint(err), "cannot be forwarded")
	d.Stop()

	h.Write("state/apps/shop/1/supvisors.conf", fmt.Sprintf(
		shopWithKey+"[program:other]\ncommand=cat\nreplicas=0\nuser=daemon\n", os.Getuid()))
	d = h.Start()
	ctl.await("apps", "shop: ok")
	ctl.want(operator+"secret set shop LD_PRELOAD", 1, "other runs as another user")
	ctl.want("secret set shop KEY", 0, "KEY set to an empty value")
	d.Stop()
}

func TestAppSecretsBeforeFirstDeploy(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nstate_dir=@DIR@/state\n", 1))
	d := h.Start()
	change := ops.SecretChange{IsDeployed: true}
	h.MustCall(&change, "ops.secret_set", "shop", "KEY", "tiger")
	d.Stop()
	d = h.Start()
	var list []ops.SecretInfo
	h.MustCall(&list, "ops.secret_list", "shop")
	if change.IsDeployed || len(list) != 1 || list[0].Name != "KEY" {
		t.Errorf("the result is %+v, and the secrets after a restart are %+v", change, list)
	}
	d.Stop()

	// The first version gets the secret's value instead of the configured one.
	installShopWithKey(h, "")
	d = h.Start()
	awaitKey(h, "tiger")
	d.Stop()
}

func TestAppSecretsWithCertificates(t *testing.T) {
	t.Parallel()
	one, two := fleetNode(t, "one"), fleetNode(t, "two")
	one.MustRun("cluster", "init", "-c", one.Path("conf"), "--yes")
	one = one.Host.Start()
	two.MustRun("join", newJoinToken(one.Host, 1), "-c", two.Path("conf"), "--yes")
	two = two.Host.Start()
	together(t, one, two)
	for _, n := range []*daemontest.Daemon{one, two} {
		n.Until("the cluster has a Master", func() bool { return n.Call(nil, "ops.secret_list", "shop") == nil })
	}
	one.MustCall(nil, "ops.secret_set", "shop", "KEY", "tiger-7Qx")
	if files := filesWithSecret(two.Host, "tiger-7Qx"); files["state/replicas.json"] != 0o600 {
		t.Errorf("the other node has the secret in %v", files)
	}
	one.Stop()
	two.Stop()
}
