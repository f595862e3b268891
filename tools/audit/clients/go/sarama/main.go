// SPDX-License-Identifier: Apache-2.0

// The audit client for Sarama, whose producer is not idempotent by default.
// Its log has no levels, so only returned errors are reported.
package main

import (
	"context"
	"strings"
	"sync"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"sluice/audit/clients/harness"
)

type scramClient struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (client *scramClient) Begin(user, password, authorizationID string) error {
	credentials, err := client.hash.NewClient(user, password, authorizationID)
	if err == nil {
		client.ClientConversation = credentials.NewConversation()
	}
	return err
}

func newConfig(task *harness.Task) *sarama.Config {
	config := sarama.NewConfig()
	config.ClientID = task.Client
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Consumer.Return.Errors = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if security := task.Security; security != nil {
		config.Net.TLS.Enable = security.CA != ""
		config.Net.TLS.Config = security.TLS()
		config.Net.SASL.Enable = security.Mechanism != ""
		config.Net.SASL.Mechanism = sarama.SASLMechanism(security.Mechanism)
		config.Net.SASL.User = security.User
		config.Net.SASL.Password = security.Password
		hash := scram.SHA256
		if security.Mechanism == sarama.SASLTypeSCRAMSHA512 {
			hash = scram.SHA512
		}
		config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{hash: hash} }
	}
	return config
}

func createTopic(task *harness.Task) {
	admin, err := sarama.NewClusterAdmin(strings.Split(task.Bootstrap, ","), newConfig(task))
	if err != nil {
		panic(err)
	}
	defer admin.Close()
	if err := admin.CreateTopic(task.Topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: 3}, false); err != nil {
		panic(err)
	}
}

func produce(task *harness.Task) {
	producer, err := sarama.NewAsyncProducer(strings.Split(task.Bootstrap, ","), newConfig(task))
	if err != nil {
		panic(err)
	}
	var resultReaders sync.WaitGroup
	resultReaders.Go(func() {
		for message := range producer.Successes() {
			harness.EmitAcked(message.Metadata.(int64))
		}
	})
	resultReaders.Go(func() {
		for failure := range producer.Errors() {
			harness.EmitException(failure.Err)
		}
	})
	task.RunAtRate(func(sequence int64) {
		producer.Input() <- &sarama.ProducerMessage{
			Topic:    task.Topic,
			Key:      sarama.ByteEncoder(task.Key(sequence)),
			Value:    sarama.ByteEncoder(task.Value(sequence)),
			Metadata: sequence,
		}
	})
	producer.AsyncClose()
	resultReaders.Wait()
}

type groupHandler struct{ joined bool }

func (handler *groupHandler) Setup(sarama.ConsumerGroupSession) error {
	if handler.joined {
		harness.Emit("rebalance", nil)
	}
	handler.joined = true
	return nil
}

func (*groupHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (*groupHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		harness.EmitConsumed(record.Partition, record.Value)
		session.MarkMessage(record, "")
	}
	return nil
}

func consume(task *harness.Task) {
	group, err := sarama.NewConsumerGroup(strings.Split(task.Bootstrap, ","), task.Client, newConfig(task))
	if err != nil {
		panic(err)
	}
	go func() {
		for failure := range group.Errors() {
			harness.EmitException(failure)
		}
	}()
	ctx, cancel := context.WithCancel(context.Background())
	go func() { <-task.Stopped; cancel() }()
	handler := &groupHandler{}
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{task.Topic}, handler); err != nil && ctx.Err() == nil {
			harness.EmitException(err)
		}
	}
	if err := group.Close(); err != nil {
		harness.EmitException(err)
	}
}

func main() {
	harness.Run("github.com/IBM/sarama",
		map[string]func(*harness.Task){"admin": createTopic, "producer": produce, "consumer": consume})
}
