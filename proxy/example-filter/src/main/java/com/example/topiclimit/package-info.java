/** An example filter that limits the number of topics in a Kafka cluster. */
@NullMarked
package com.example.topiclimit;

import org.jspecify.annotations.NullMarked;
