package bench

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func run(b *testing.B, command ...string) {
	b.Helper()
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", command, err, out)
	}
}

func (n clusterNode) deploy(b *testing.B, words ...string) {
	b.Helper()
	run(b, append([]string{"../../bin/supervisorctl", "-s", n.url, "deploy", "web", "--soak", "0"}, words...)...)
}

// archiveOf returns a tar file with so many random bytes.
func archiveOf(b *testing.B, size int64) string {
	dir := b.TempDir()
	file, err := os.Create(filepath.Join(dir, "data"))
	if err == nil {
		_, err = io.CopyN(file, rand.Reader, size)
		file.Close()
	}
	if err != nil {
		b.Fatal(err)
	}
	run(b, "tar", "-C", dir, "--remove-files", "-cf", dir+"/web.tar", "data")
	return dir + "/web.tar"
}

// BenchmarkBack measures deploy --back on three nodes, with a program that says after 0.2 s that it is ready.
func BenchmarkBack(b *testing.B) {
	n := startCluster(b, 3, func(int) string {
		return "[release:web]\npath=%(here)s\n[program:web]\ndirectory=%(here)s/current\ncommand=/bin/sh -c \"sleep 0.2 && echo ready && exec cat\"\nready_check=log:ready\n"
	})[0]
	archive := archiveOf(b, 1000)
	n.deploy(b, archive)
	n.deploy(b, archive)
	for i := 0; b.Loop(); i++ {
		n.deploy(b, "--back", fmt.Sprint(1+i%2))
	}
}

// BenchmarkSend deploys SEND_MB megabytes (1000) to ten nodes. It compares that with scp, tar and sync for one node after the other.
// The disk needs room for 22 copies.
func BenchmarkSend(b *testing.B) {
	megabytes := int64(1000)
	_, _ = fmt.Sscan(os.Getenv("SEND_MB"), &megabytes) // without it, the default holds
	nodes, archive := startCluster(b, 10, func(int) string { return "[release:web]\npath=%(here)s\n" }), archiveOf(b, megabytes*1e6)
	scp, dir := scpToItself(b), b.TempDir()
	var sending, unpacking time.Duration
	for range nodes {
		began := time.Now()
		run(b, append(scp, archive, "node:"+dir+"/a.tar")...)
		sent := time.Now()
		run(b, "sh", "-c", `tar -C "$0" -xf "$0/a.tar" && sync -f "$0"`, dir)
		sending, unpacking = sending+sent.Sub(began), unpacking+time.Since(sent)
		run(b, "sh", "-c", `rm "$0"/*`, dir)
	}
	for _, n := range nodes {
		run(b, "sh", "-c", fmt.Sprintf("echo 5 > /proc/%d/clear_refs", n.pid)) // the peak begins anew
	}
	before := peaks(b, nodes)
	for b.Loop() {
		nodes[0].deploy(b, archive, "--parallel", "10")
	}
	growth := 0
	for i, peak := range peaks(b, nodes) {
		growth = max(growth, peak-before[i])
	}
	b.ReportMetric(float64(growth)/1000, "growth-MB")
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)/sending.Seconds(), "x-scp")
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)/(sending+unpacking).Seconds(), "x-scp-tar-sync")
}

// scpToItself returns a call of scp that starts an sshd of its own over a pipe, with a new key.
func scpToItself(b *testing.B) []string {
	const sshd = "/usr/sbin/sshd"
	key := b.TempDir() + "/key"
	run(b, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
	if exec.Command(sshd, "-t", "-f", "none", "-h", key).Run() != nil {
		b.Skip("the comparison with scp needs an sshd: install openssh-server, and as root make the folder /run/sshd")
	}
	return []string{"scp", "-q", "-F", "none", "-i", key, "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o",
		"ProxyCommand=" + sshd + " -i -f none -h " + key + " -o StrictModes=no -o AuthorizedKeysFile=" + key + ".pub -o 'Subsystem sftp internal-sftp'"}
}

// peaks returns the most memory that each daemon has had, in kB.
func peaks(b *testing.B, nodes []clusterNode) []int {
	all := make([]int, len(nodes))
	for i, n := range nodes {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.pid))
		_, rest, _ := strings.Cut(string(status), "VmHWM:")
		if _, err := fmt.Sscan(rest, &all[i]); err != nil {
			b.Fatal(err)
		}
	}
	return all
}
