/** PLACEHOLDER. */
@NullMarked
package com.example.topiclimit;

import org.jspecify.annotations.NullMarked;
