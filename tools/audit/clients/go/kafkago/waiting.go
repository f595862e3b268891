// SPDX-License-Identifier: Apache-2.0

package main

// KafkaGoReloadIT uses the roles in this file. Each waits for the records of partition 0 with one of
// kafka-go's three APIs, reports every connection that it closes, and exits at its first error.

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/segmentio/kafka-go"

	"sluice/audit/clients/harness"
)

const maxBytes = 1 << 20

// reportingConn reports when it is closed, which is how the test detects a reconnect. Counting new
// connections would not work, because kafka-go's Client sometimes adds a spare connection to its pool.
type reportingConn struct{ net.Conn }

func (conn reportingConn) Close() error {
	harness.Emit("closed", nil)
	return conn.Conn.Close()
}

func reportingDial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return reportingConn{conn}, nil
}

func waitWithReader(task *harness.Task) {
	dialer := newDialer(task)
	dialer.DialFunc = reportingDial
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:         brokers(task),
		Dialer:          dialer,
		Topic:           task.Topic,
		MaxWait:         time.Hour, // A Reader reconnects if a busy machine answers just after this time.
		ReadLagInterval: -1,        // Each measurement of the lag opens and closes a connection.
		ErrorLogger:     errorLogger,
	})
	for {
		harness.EmitConsumed(0, must(reader.ReadMessage(context.Background())).Value)
	}
}

// waitWithConn sets no deadline, so even a well-formed response without records is an error.
func waitWithConn(task *harness.Task) {
	dialer := newDialer(task)
	dialer.DialFunc = reportingDial
	conn := must(dialer.DialLeader(context.Background(), "tcp", brokers(task)[0], task.Topic, 0))
	for {
		harness.EmitConsumed(0, must(conn.ReadMessage(maxBytes)).Value)
	}
}

func waitWithClient(task *harness.Task) {
	transport := newTransport(task)
	transport.Dial = reportingDial
	transport.IdleTimeout = time.Hour // The pool closes a connection that is idle for longer.
	client := kafka.Client{Addr: kafka.TCP(brokers(task)...), Transport: transport}
	request := kafka.FetchRequest{Topic: task.Topic, MinBytes: 1, MaxBytes: maxBytes}
	for {
		response := must(client.Fetch(context.Background(), &request))
		records := must(response.Records, response.Error)
		for {
			record, err := records.ReadRecord()
			if err == io.EOF {
				break
			}
			request.Offset = must(record, err).Offset + 1
			harness.EmitConsumed(0, must(kafka.ReadAll(record.Value)))
		}
	}
}
