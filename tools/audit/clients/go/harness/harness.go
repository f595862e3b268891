// SPDX-License-Identifier: Apache-2.0

// Package harness implements the client side of the audit protocol. See ../../README.md.
package harness

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

// Security holds the TLS and SASL settings. The files are in PEM format. Each field is optional.
type Security struct {
	CA          string `json:"ca"`
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
	Mechanism   string `json:"mechanism"`
	User        string `json:"user"`
	Password    string `json:"password"`
}

// TLS returns the TLS configuration for broker connections, or nil if they do not use TLS.
func (security *Security) TLS() *tls.Config {
	if security.CA == "" {
		return nil
	}
	caPEM, err := os.ReadFile(security.CA)
	if err != nil {
		panic(err)
	}
	rootCAs := x509.NewCertPool()
	if !rootCAs.AppendCertsFromPEM(caPEM) {
		panic("no certificate in " + security.CA)
	}
	config := &tls.Config{RootCAs: rootCAs}
	if security.Certificate != "" {
		certificate, err := tls.LoadX509KeyPair(security.Certificate, security.Key)
		if err != nil {
			panic(err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config
}

// Task holds the parameters of the start command. Stopped is closed by the stop command.
type Task struct {
	Role      string    `json:"role"`
	Bootstrap string    `json:"bootstrap"`
	Topic     string    `json:"topic"`
	Client    string    `json:"client"`
	Producer  string    `json:"producer"`
	Rate      int       `json:"rate"`
	Size      int       `json:"size"`
	Security  *Security `json:"security"`
	Stopped   chan struct{}
	rates     chan int
}

var stdoutMutex sync.Mutex

// Emit writes an event to standard output.
func Emit(event string, fields map[string]any) {
	line := map[string]any{"event": event}
	for name, value := range fields {
		line[name] = value
	}
	text, err := json.Marshal(line)
	if err != nil {
		panic(err)
	}
	stdoutMutex.Lock()
	defer stdoutMutex.Unlock()
	os.Stdout.Write(append(text, '\n'))
}

// EmitException reports an error that reached the application.
func EmitException(err error) {
	Emit("exception", map[string]any{"text": err.Error()})
}

// EmitConsumed reports a consumed record.
func EmitConsumed(partition int32, value []byte) {
	Emit("consumed", map[string]any{"partition": partition, "value": string(value)})
}

// Run waits for the start command and runs the function for its role. The module is the client library.
func Run(module string, roles map[string]func(*Task)) {
	task := readTask()
	Emit("started", map[string]any{"version": moduleVersion(module)})
	roles[task.Role](task)
	Emit("done", nil)
}

func moduleVersion(path string) string {
	build, _ := debug.ReadBuildInfo()
	for _, module := range build.Deps {
		if module.Path == path {
			if module.Replace != nil {
				module = module.Replace
			}
			return strings.TrimPrefix(module.Version, "v")
		}
	}
	panic("not built with " + path)
}

// readTask waits for the start command and handles later commands in the background.
func readTask() *Task {
	scanner := bufio.NewScanner(os.Stdin)
	if !scanner.Scan() {
		os.Exit(0)
	}
	task := &Task{Stopped: make(chan struct{}), rates: make(chan int, 1)}
	if err := json.Unmarshal(scanner.Bytes(), task); err != nil {
		panic(err)
	}
	go task.readCommands(scanner)
	return task
}

func (task *Task) readCommands(scanner *bufio.Scanner) {
	for scanner.Scan() {
		var command struct {
			Command string `json:"command"`
			Rate    int    `json:"rate"`
		}
		if err := json.Unmarshal(scanner.Bytes(), &command); err != nil {
			panic(err)
		}
		switch command.Command {
		case "stop":
			close(task.Stopped)
			return
		case "rate":
			task.rates <- command.Rate
		}
	}
	os.Exit(3) // The audit process has exited.
}

// Key returns the record key for a sequence number.
func (task *Task) Key(sequence int64) []byte {
	return fmt.Appendf(nil, "k%d", sequence%101)
}

// Value returns the record value for a sequence number.
func (task *Task) Value(sequence int64) []byte {
	value := fmt.Appendf(nil, "%s %d ", task.Producer, sequence)
	for len(value) < task.Size {
		value = append(value, byte('a'+sequence%26))
	}
	return value
}

// RunAtRate calls send with consecutive sequence numbers at the current rate until the task is stopped.
func (task *Task) RunAtRate(send func(sequence int64)) {
	ticker := time.NewTicker(time.Second / time.Duration(task.Rate))
	defer ticker.Stop()
	sequence := int64(0)
	for {
		select {
		case <-task.Stopped:
			return
		case rate := <-task.rates:
			ticker.Reset(time.Second / time.Duration(rate))
		case <-ticker.C:
			Emit("sent", map[string]any{"seq": sequence})
			send(sequence)
			sequence++
		}
	}
}

// EmitAcked reports an acknowledged record.
func EmitAcked(sequence int64) {
	Emit("acked", map[string]any{"seq": sequence})
}
