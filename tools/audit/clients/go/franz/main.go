// SPDX-License-Identifier: Apache-2.0

// The audit client for franz-go, whose producer is idempotent by default.
package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"sluice/audit/clients/harness"
)

type eventLogger struct{}

func (eventLogger) Level() kgo.LogLevel { return kgo.LogLevelWarn }

func (eventLogger) Log(level kgo.LogLevel, text string, values ...any) {
	name := "WARN"
	if level == kgo.LogLevelError {
		name = "ERROR"
	}
	harness.Emit("log", map[string]any{"level": name, "text": text + " " + fmt.Sprint(values...)})
}

func securityOptions(security *harness.Security) []kgo.Opt {
	if security == nil {
		return nil
	}
	options := []kgo.Opt{kgo.DialTLSConfig(security.TLS())}
	switch security.Mechanism {
	case "":
	case "PLAIN":
		auth := plain.Auth{User: security.User, Pass: security.Password}
		options = append(options, kgo.SASL(auth.AsMechanism()))
	case "SCRAM-SHA-256":
		auth := scram.Auth{User: security.User, Pass: security.Password}
		options = append(options, kgo.SASL(auth.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		auth := scram.Auth{User: security.User, Pass: security.Password}
		options = append(options, kgo.SASL(auth.AsSha512Mechanism()))
	default:
		panic("unsupported SASL mechanism: " + security.Mechanism)
	}
	return options
}

func newClient(task *harness.Task, options ...kgo.Opt) *kgo.Client {
	options = append(options, securityOptions(task.Security)...)
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(task.Bootstrap, ",")...),
		kgo.ClientID(task.Client),
		kgo.WithLogger(eventLogger{}))...)
	if err != nil {
		panic(err)
	}
	return client
}

func createTopic(task *harness.Task) {
	client := newClient(task)
	defer client.Close()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = task.Topic, 3, 3
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(context.Background(), client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if err != nil {
		panic(err)
	}
}

func produce(task *harness.Task) {
	client := newClient(task, kgo.DefaultProduceTopic(task.Topic))
	defer client.Close()
	task.RunAtRate(func(sequence int64) {
		record := &kgo.Record{Key: task.Key(sequence), Value: task.Value(sequence)}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			if err != nil {
				harness.EmitException(err)
			} else {
				harness.EmitAcked(sequence)
			}
		})
	})
	timeoutCtx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := client.Flush(timeoutCtx); err != nil {
		harness.EmitException(err)
	}
}

func consume(task *harness.Task) {
	joined := false
	client := newClient(task,
		kgo.ConsumerGroup(task.Client),
		kgo.ConsumeTopics(task.Topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) {
			if joined {
				harness.Emit("rebalance", nil)
			}
			joined = true
		}))
	defer client.Close()
	ctx, cancel := context.WithCancel(context.Background())
	go func() { <-task.Stopped; cancel() }()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		for _, fetchErr := range fetches.Errors() {
			if ctx.Err() == nil {
				harness.EmitException(fetchErr.Err)
			}
		}
		fetches.EachRecord(func(record *kgo.Record) { harness.EmitConsumed(record.Partition, record.Value) })
	}
	timeoutCtx, cancelCommit := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancelCommit()
	if err := client.CommitUncommittedOffsets(timeoutCtx); err != nil {
		harness.EmitException(err)
	}
}

func main() {
	harness.Run("github.com/twmb/franz-go",
		map[string]func(*harness.Task){"admin": createTopic, "producer": produce, "consumer": consume})
}
