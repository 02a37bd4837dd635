package manual

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// fakeSSH stands in for ssh on the simulated hosts. A reboot starts the daemon again in the background, so that the
// script must wait for it. Each patch notes how many replicas serve, and how many of them are on the patched host.
const fakeSSH = `
ssh() (
	cd "$1"
	case $2 in
	*upgrade*)
		supervisorctl apps worker >apps.txt
		echo "$1: $(grep -c RUNNING apps.txt) run, $(grep -c "$1 *RUNNING" apps.txt) here" >>../patches.txt
		supervisorctl shutdown
		while [ -e supervisord.pid ]; do sleep 0.1; done ;;
	*reboot) supvisors & return 255 ;;
	*) return 1 ;;
	esac
)
`

// patchedPrograms has a worker that can move unless the file "broken" exists, and programs that cannot.
const patchedPrograms = `[program:worker]
command=sh -c "test ! -e %s && exec sleep 1000"
replicas=2
startretries=0
[program:broker]
command=sleep 1000
replicas=1
nodes=host1
[program:agent]
command=sleep 1000
replicas=all
[program:shard]
command=sleep 1000
process_name=shard_%%(process_num)d
numprocs=3
autostart=false
`

// shardRules pins one shard to each host.
const shardRules = `<root><application name="shard"><start_sequence>1</start_sequence><programs>
<program pattern="shard_"><start_sequence>1</start_sequence><identifiers>@</identifiers></program>
</programs></application></root>`

// TestPatchAllHosts runs the script of docs/cluster/reboot.md, with a saved login.
func TestPatchAllHosts(t *testing.T) {
	t.Parallel()
	const page = "../../../docs/cluster/reboot.md"
	s := story.OpenPage(t, page)
	defer s.KillAll()
	s.UseHome(t.TempDir())
	hosts := installHosts(t, s)
	createCluster(t, hosts)
	write(t, s.Path("host1/programs/all.conf"), fmt.Sprintf(patchedPrograms, s.Path("broken")))
	write(t, s.Path("host1/programs/rules.xml"), shardRules)
	hosts[0].do(t, "supervisorctl wait && supervisorctl apply --yes --soak 0 programs/ && "+
		"supervisorctl token create patcher --role admin --login | supervisorctl login -")
	script := fakeSSH + blocks(manual(t)[page], "sh")[0]
	out, err := s.Run(script)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, pinned := range []string{"host1 broker:broker_0: ERROR (stays", "host3: drained, but"} {
		if !strings.Contains(out, pinned) {
			t.Errorf("the output lacks %q:\n%s", pinned, out)
		}
	}
	const want = "host1: 2 run, 0 here\nhost2: 2 run, 0 here\nhost3: 2 run, 0 here\n"
	if got := s.Read("patches.txt"); got != want {
		t.Errorf("at the patches:\n%swant:\n%s", got, want)
	}

	// A failed move ends the script before the patch, although a pinned program stays on that host too.
	write(t, s.Path("broken"), "")
	out, err = s.Run(script)
	if patches := s.Read("patches.txt"); err == nil || strings.Count(patches, "\n") != strings.Count(patches, " 0 here") {
		t.Errorf("with a worker that cannot start, the script returns %v after the patches:\n%s%s", err, patches, out)
	}
	if !regexp.MustCompile(`worker:worker_\w+: ERROR`).MatchString(out) {
		t.Errorf("the script does not name the worker:\n%s", out)
	}

	// The login also outlasts the absence of all nodes.
	s.KillAll()
	if out, _ := s.Run("supervisorctl wait --timeout 1"); !strings.Contains(out, "not ready: no node is available") {
		t.Errorf("without any node, wait prints %q", out)
	}
}
