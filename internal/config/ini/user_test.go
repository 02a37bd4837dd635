package ini

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// A container FROM scratch has neither /etc/passwd nor /etc/group.
func TestWithoutListOfUsers(t *testing.T) {
	if root := os.Getenv("INI_TEST_ROOT"); root != "" {
		if err := syscall.Chroot(root); err != nil {
			t.Fatal(err)
		}
		for _, s := range []string{"root", "0", "1000", "nobody", "-1", "root:root", "1000:1000", "1000:staff"} {
			uid, gid, err := Owner(s)
			fmt.Println(s, uid, gid, err)
			if err == nil {
				fmt.Println(GroupsOf(uid))
			}
		}
		os.Exit(0)
	}
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestWithoutListOfUsers$")
	cmd.Env = []string{"INI_TEST_ROOT=" + t.TempDir()}
	out, err := cmd.CombinedOutput()
	want := `root 0 -1 <nil>
[0] <nil>
0 0 -1 <nil>
[0] <nil>
1000 1000 -1 <nil>
[1000] <nil>
nobody -1 -1 Invalid user:group definition nobody
-1 -1 -1 Invalid user:group definition -1
root:root 0 0 <nil>
[0] <nil>
1000:1000 1000 1000 <nil>
[1000] <nil>
1000:staff -1 -1 Invalid user:group definition 1000:staff
`
	if err != nil || string(out) != want {
		t.Errorf("%v\n%s\nwanted\n%s", err, out, want)
	}
}

// TestGroupsOfUser checks that each group appears once, even if the primary group also lists the user as a
// member.
func TestGroupsOfUser(t *testing.T) {
	passwd, err := os.ReadFile("/etc/passwd")
	if err != nil {
		t.Skip(err)
	}
	for line := range strings.Lines(string(passwd)) {
		fields := strings.Split(line, ":")
		if len(fields) < 4 {
			continue
		}
		uid, _ := Int(fields[2])
		groups, err := GroupsOf(uid)
		if err != nil || fmt.Sprint(groups[0]) != fields[3] {
			t.Fatalf("%s%v, %v", line, groups, err)
		}
		slices.Sort(groups)
		if all := len(groups); len(slices.Compact(groups)) != all {
			t.Errorf("%stwice in %v", line, groups)
		}
	}
}
