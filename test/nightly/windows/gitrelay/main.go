// Command gitrelay stands in for Git for Windows, which Debian does not have. Its Windows build is installed as
// git.exe, and passes each call to its Linux build, which runs the real Git.
//
// Start the Linux build in the folder of drive C:, and only in a private network namespace, because it has no login.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

const address = "127.0.0.1:34949"

type request struct {
	Dir   string   `json:"dir"` // Dir is relative to drive C:, with slashes.
	Args  []string `json:"args"`
	Stdin []byte   `json:"stdin"`
}

type response struct {
	Stdout []byte `json:"stdout"`
	Stderr []byte `json:"stderr"`
	Status int    `json:"status"`
}

func main() {
	if runtime.GOOS != "windows" {
		log.Fatal(serve())
	}
	result, err := relayCall()
	if err != nil {
		log.Print(err)
		os.Exit(128) // This is Git's status for a fatal error.
	}
	os.Stdout.Write(result.Stdout)
	os.Stderr.Write(result.Stderr)
	os.Exit(result.Status)
}

func relayCall() (result response, err error) {
	dir, dirErr := os.Getwd()
	stdin, stdinErr := io.ReadAll(os.Stdin)
	conn, err := net.Dial("tcp", address)
	if err := errors.Join(dirErr, stdinErr, err); err != nil {
		return result, err
	}
	defer conn.Close()
	call := request{Dir: filepath.ToSlash(dir[len(`C:\`):]), Args: os.Args[1:], Stdin: stdin}
	if err := json.NewEncoder(conn).Encode(call); err != nil {
		return result, err
	}
	err = json.NewDecoder(conn).Decode(&result)
	return result, err
}

func serve() error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		if err := runGit(conn); err != nil {
			log.Print(err)
		}
	}
}

func runGit(conn net.Conn) error {
	defer conn.Close()
	var call request
	if err := json.NewDecoder(conn).Decode(&call); err != nil {
		return err
	}
	var stderr bytes.Buffer
	cmd := exec.Command("git", call.Args...)
	cmd.Dir = call.Dir
	cmd.Stdin = bytes.NewReader(call.Stdin)
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if cmd.ProcessState == nil {
		return err
	}
	return json.NewEncoder(conn).Encode(response{Stdout: stdout, Stderr: stderr.Bytes(), Status: cmd.ProcessState.ExitCode()})
}
