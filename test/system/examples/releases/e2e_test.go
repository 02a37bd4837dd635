package releases

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme plays the example. It also deploys nine more releases under load, and checks which are kept.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/releases")
	for _, title := range []string{"Start", "The first release", "From a pipeline", "Roll back"} {
		s.Play(t, title)
	}
	deployUnderLoad(t, s)

	const want = `release 10 of shop is in use
11 shop-2.8.tgz
10 shop-2.7.tgz in use
9 shop-2.6.tgz
8 shop-2.5.tgz
7 shop-2.4.tgz
`
	got, err := s.Run(`$CTL deploy shop --back | tail -1
		$CTL releases | awk '{print $2, $3, $8, $9}' | sed 's/ *$//'`)
	if err != nil || got != want {
		t.Errorf("the rollback printed\n%s(error: %v), want\n%s", got, err, want)
	}
	s.Play(t, "Stop")
	s.End(t)
}

// deployUnderLoad deploys nine releases, one of them broken, and checks that no node loses a request.
func deployUnderLoad(t *testing.T, s *story.Story) {
	t.Helper()
	const script = `for version in 2.1 2.2 2.3 broken 2.4 2.5 2.6 2.7 2.8; do
		echo $version > $RUN/shop/version
		tar -C $RUN -czf $RUN/shop-$version.tgz shop
		$CTL deploy shop $RUN/shop-$version.tgz --soak 0 --parallel 2 | grep -e "in use" -e "last output"
	done`
	const wantDeploys = `release 3 of shop is in use
release 4 of shop is in use
release 5 of shop is in use
    last output: cannot reach db1
release 6 of shop is withdrawn; release 5 of shop is in use
release 7 of shop is in use
release 8 of shop is in use
release 9 of shop is in use
release 10 of shop is in use
release 11 of shop is in use
`
	// "plant visit" sends requests while its command runs, so nested calls load all nodes at once.
	ports := []string{"61794", "61795", "61796"}
	command := "sh -c '" + script + "'"
	for _, port := range ports {
		command = fmt.Sprintf("bin/plant visit http://127.0.0.1:%s/ 4 %s", s.Port(port), command)
	}
	out, err := s.Run("export CTL RUN\n" + command)
	if err != nil || !strings.HasPrefix(out, wantDeploys) {
		t.Fatalf("the deploys printed\n%s(error: %v), want\n%s", out, err, wantDeploys)
	}
	if strings.Count(out, "\n0 refused, 0 reset, 0 failed\n") != len(ports) {
		t.Errorf("a node lost requests:\n%s", out)
	}
}
