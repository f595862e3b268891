// The audit client for Sarama, whose producer is not idempotent by default.
// Its log has no levels, so only returned errors are reported.
package main

import (
	"context"
	"strings"
	"sync"

	"github.com/IBM/sarama"

	"sluice/audit/clients/harness"
)

func newConfig(task *harness.Task) *sarama.Config {
	config := sarama.NewConfig()
	config.ClientID = task.Client
	config.Version = sarama.V2_8_0_0
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Consumer.Return.Errors = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	return config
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
	task := harness.ReadTask()
	if task.Role == "producer" {
		produce(task)
	} else {
		consume(task)
	}
	harness.Emit("done", nil)
}
