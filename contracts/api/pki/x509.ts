/** The library throws where it is loaded without `reflect-metadata`. */
import 'reflect-metadata';

export * from '@peculiar/x509';
