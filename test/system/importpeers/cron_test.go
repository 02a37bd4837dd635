package importpeers

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// isolateScript runs its arguments in a private mount namespace, in which the site's files replace those of cron. So
// cron never sees the jobs of the host, and the new /run makes it believe that the host has just booted.
const isolateScript = `#!/bin/sh
exec unshare --mount --propagation private /bin/sh -ec '
for folder in /run /etc/cron.*ly; do mount -t tmpfs tmpfs "$folder"; done
for path in /etc/crontab /etc/cron.d /etc/environment /var/spool/cron; do mount --bind "@DIR@/root$path" "$path"; done
exec "$@"' isolate "$@"
`

// TestCron runs jobs with @reboot, because any other time would make the test wait for the next minute.
func TestCron(t *testing.T) {
	const cron = "/usr/sbin/cron"
	findPeer(t, cron, "sudo apt-get install cron")
	if err := exec.CommandContext(t.Context(), "unshare", "--mount", "true").Run(); err != nil || os.Getuid() != 0 {
		t.Skip("needs root with the right to mount, to keep cron away from the jobs of this host")
	}
	t.Parallel()
	s := newSite(t)
	s.writeFiles("home", map[string]string{"no-interpreter": "exec @JOB@ script \"$@\"\n"})
	s.writeFiles("bin", map[string]string{
		"isolate":   isolateScript,
		"supvisors": "#!/bin/sh\nexec @DIR@/bin/isolate @DIR@/supvisors \"$@\"\n",
	})
	const personal = "/var/spool/cron/crontabs/nobody"
	files := map[string]string{
		"/etc/environment": "FROM_PAM=\"two words\"\nexport OVERRIDDEN=pam\nPATH=/opt/pam:/usr/bin:/bin\n",
		"/etc/crontab":     "@reboot root @JOB@ root\n",
		"/etc/cron.d/shop": "@reboot nobody @JOB@ without-home\n" +
			"HOME=@DIR@/home\nOVERRIDDEN = ' crontab '\nLOGNAME=other\nMAILTO=\"\"\nCRON_TZ=Asia/Tokyo\n" +
			"@reboot nobody @DIR@/home/no-interpreter plain\n",
		"/etc/cron.d/shop.off": "@reboot root @JOB@ ignored\n",
		personal: "HOME=@DIR@/home\nSHELL=/bin/dash\nTEXT=$HOME # no comment\n" +
			"@reboot @JOB@ words \"a  b\" 'c ;d #e' 50\\% $LOGNAME no-* # a comment\n" +
			"@reboot @JOB@ input%first%second\\%\n",
	}
	s.writeFiles("root", files)
	for path := range files {
		uid, mode := 0, os.FileMode(0o644)
		if path == personal {
			uid, mode = must(strconv.Atoi(s.user.Uid)), 0o600
		}
		s.check(os.Chown(s.Path("root"+path), uid, 0))
		s.check(os.Chmod(s.Path("root"+path), mode))
	}
	const probes = 5

	cmd := exec.CommandContext(t.Context(), s.Path("bin/isolate"), cron, "-f")
	cmd.Env = []string{s.Tag, "PATH=" + systemPath}
	s.Launch(cmd)
	peer := s.collect(probes)

	s.Binary = s.Path("bin/supvisors")
	s.startImported("/etc/crontab", "/etc/cron.d", personal)
	// Jobs inherit the daemon's variables, such as the tag.
	// The import sets USER as cronie does; Debian's cron does not.
	tag, _, _ := strings.Cut(s.Tag, "=")
	compare(t, peer, s.collect(probes), tag, "USER")
}
