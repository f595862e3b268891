// SPDX-License-Identifier: Apache-2.0

// The audit client for segmentio/kafka-go, which has neither idempotence nor fetch sessions.
package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"

	"sluice/audit/clients/harness"
)

var errorLogger = kafka.LoggerFunc(func(format string, values ...any) {
	harness.Emit("log", map[string]any{"level": "ERROR", "text": fmt.Sprintf(format, values...)})
})

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func mechanism(security *harness.Security) sasl.Mechanism {
	switch security.Mechanism {
	case "":
		return nil
	case "PLAIN":
		return plain.Mechanism{Username: security.User, Password: security.Password}
	case "SCRAM-SHA-256":
		return must(scram.Mechanism(scram.SHA256, security.User, security.Password))
	case "SCRAM-SHA-512":
		return must(scram.Mechanism(scram.SHA512, security.User, security.Password))
	}
	panic("unsupported SASL mechanism: " + security.Mechanism)
}

func brokers(task *harness.Task) []string {
	return strings.Split(task.Bootstrap, ",")
}

// newDialer returns the connection settings of a Reader or a Conn.
func newDialer(task *harness.Task) *kafka.Dialer {
	dialer := &kafka.Dialer{ClientID: task.Client, Timeout: kafka.DefaultDialer.Timeout}
	if task.Security != nil {
		dialer.TLS = task.Security.TLS()
		dialer.SASLMechanism = mechanism(task.Security)
	}
	return dialer
}

// newTransport returns the connection settings of a Writer or a Client.
func newTransport(task *harness.Task) *kafka.Transport {
	dialer := newDialer(task)
	return &kafka.Transport{ClientID: task.Client, TLS: dialer.TLS, SASL: dialer.SASLMechanism}
}

func createTopic(task *harness.Task) {
	client := kafka.Client{Addr: kafka.TCP(brokers(task)...), Transport: newTransport(task), Timeout: time.Minute}
	topics := []kafka.TopicConfig{{Topic: task.Topic, NumPartitions: 3, ReplicationFactor: 3}}
	response := must(client.CreateTopics(context.Background(), &kafka.CreateTopicsRequest{Topics: topics}))
	if err := response.Errors[task.Topic]; err != nil {
		panic(err)
	}
}

func produce(task *harness.Task) {
	writer := &kafka.Writer{
		Addr:         kafka.TCP(brokers(task)...),
		Transport:    newTransport(task),
		Topic:        task.Topic,
		Balancer:     &kafka.Hash{},
		RequiredAcks: kafka.RequireAll,
		Async:        true,
		BatchTimeout: 50 * time.Millisecond, // The default of one second would hide shorter pauses.
		ErrorLogger:  errorLogger,
		Completion: func(messages []kafka.Message, err error) {
			for _, message := range messages {
				if err != nil {
					harness.EmitException(err)
				} else {
					harness.EmitAcked(message.WriterData.(int64))
				}
			}
		},
	}
	defer writer.Close()
	task.RunAtRate(func(sequence int64) {
		message := kafka.Message{Key: task.Key(sequence), Value: task.Value(sequence), WriterData: sequence}
		if err := writer.WriteMessages(context.Background(), message); err != nil {
			harness.EmitException(err)
		}
	})
}

func consume(task *harness.Task) {
	joined := false
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:        brokers(task),
		Dialer:         newDialer(task),
		Topic:          task.Topic,
		GroupID:        task.Client,
		CommitInterval: time.Second,
		ErrorLogger:    errorLogger,
		// A Reader has no callback for assignments.
		Logger: kafka.LoggerFunc(func(format string, _ ...any) {
			if strings.HasPrefix(format, "subscribed to topics") {
				if joined {
					harness.Emit("rebalance", nil)
				}
				joined = true
			}
		}),
	})
	defer reader.Close()
	ctx, cancel := context.WithCancel(context.Background())
	go func() { <-task.Stopped; cancel() }()
	for ctx.Err() == nil {
		message, err := reader.ReadMessage(ctx)
		if err == nil {
			harness.EmitConsumed(int32(message.Partition), message.Value)
		} else if ctx.Err() == nil {
			harness.EmitException(err)
		}
	}
}

func main() {
	harness.Run("github.com/segmentio/kafka-go", map[string]func(*harness.Task){
		"admin": createTopic, "producer": produce, "consumer": consume,
		"reader": waitWithReader, "conn": waitWithConn, "client": waitWithClient,
	})
}
