// SPDX-License-Identifier: Apache-2.0
/** An example filter that requires a header in the records of one topic. */
@NullMarked
package com.example.requiredheader;

import org.jspecify.annotations.NullMarked;
