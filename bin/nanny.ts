#!/usr/bin/env node
import './run-checkout.mjs';
